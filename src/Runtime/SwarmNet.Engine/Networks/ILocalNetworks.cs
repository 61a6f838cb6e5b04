using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Networks;

/// <summary>The networks of one host. Methods throw <see cref="ContainerException"/> with Docker's sentences.</summary>
public interface ILocalNetworks
{
    /// <summary>All of them, by name; those that are there on every host included.</summary>
    IReadOnlyList<LocalNetwork> List();

    /// <summary>Makes a network. Id and time are given here, and a subnet where it has none.</summary>
    Task<LocalNetwork> CreateAsync(LocalNetwork network, CancellationToken cancellationToken);

    /// <summary>Removes a network that people made, and on which no container is.</summary>
    Task RemoveAsync(string id, CancellationToken cancellationToken);

    /// <summary>The options that a new network with this driver gets unless it sets them; null for none.</summary>
    IReadOnlyDictionary<string, string>? DefaultOptionsOf(string driver) => null;

    /// <summary>The networks that conflict with the host's own links, and what the host's firewall does to containers.</summary>
    IReadOnlyList<Protocol.NodeProblem> Conflicts() => [];

    /// <summary>A warning for each port of a new container that the host's firewall does not allow.</summary>
    IEnumerable<string> WarningsOf(ContainerRecord container) => [];

    /// <summary>By id, name, or prefix of an id; null when there is none, or more than one.</summary>
    LocalNetwork? Find(string key)
    {
        var all = List();
        return all.FirstOrDefault(n => n.Id == key) ?? all.FirstOrDefault(n => n.Name == (key == "default" ? "bridge" : key))
            ?? (all.Where(n => key.Length > 0 && n.Id.StartsWith(key, StringComparison.Ordinal)).Take(2).ToList() is [var one] ? one : null);
    }
}
