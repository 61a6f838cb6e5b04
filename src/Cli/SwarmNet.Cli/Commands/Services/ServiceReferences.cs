using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Names in a service's flags to the IDs that a spec carries.</summary>
internal sealed class ServiceReferences
{
    private readonly EngineClient _client;

    public ServiceReferences(EngineClient client) => _client = client;

    /// <summary>The ID of a cluster network, or of a node-local one that services may use (host, bridge).</summary>
    public string NetworkId(string name) => _client.Get<NetworkResponse>($"/networks/{Query.Escape(name)}?scope=swarm").ID;

    /// <summary>References to secrets, as <c>--secret</c> gives them.</summary>
    public IEnumerable<SecretReference> Secrets(IEnumerable<string> flags) => Resolve("secret", flags).Select(found => found.Reference.ToSecret(found.Id));

    /// <summary>References to configs, as <c>--config</c> gives them.</summary>
    public IEnumerable<SwarmConfigReference> Configs(IEnumerable<string> flags) => Resolve("config", flags).Select(found => found.Reference.ToConfig(found.Id));

    private List<(FileReference Reference, string Id)> Resolve(string kind, IEnumerable<string> flags)
    {
        var wanted = new List<FileReference>();

        // Those with a file have no ID yet: see ServiceFiles.
        foreach (var reference in flags.Select(text => FileReference.Parse(text, kind)).Where(reference => reference.File.Length == 0))
        {
            wanted.Add(wanted.Any(other => other.Target == reference.Target)
                ? throw new CliException($"duplicate {kind} target for {reference.Source} not allowed")
                : reference);
        }

        if (wanted.Count == 0)
        {
            return [];
        }

        var filters = new Filters();
        wanted.ForEach(reference => filters.Add("name", reference.Source));
        var ids = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var item in _client.GetAll<EngineSecret>(filters.AppendTo($"/{kind}s")))
        {
            ids[item.Name] = item.ID;
        }

        return [.. wanted.Select(reference => (reference, ids.TryGetValue(reference.Source, out var id) ? id : throw new CliException($"{kind} not found: {reference.Source}")))];
    }
}
