using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>
/// Standalone containers that are on an internal network, and on the default bridge without having listed it. Earlier releases added
/// the bridge to a request that named its networks only in <c>NetworkingConfig</c>.
/// </summary>
internal static class BridgedContainers
{
    private const string Bridge = "bridge";
    private const int MaxNames = 1000;
    private const int MaxFindings = 20;

    public static List<string> Among(IEnumerable<ContainerRecord> containers, ILocalNetworks? networks) =>
        Among(containers, key => networks?.Find(key)?.IsInternal == true);

    /// <summary>Their names. <paramref name="isInternal"/> knows this host's own networks.</summary>
    public static List<string> Among(IEnumerable<ContainerRecord> containers, Func<string, bool> isInternal) =>
    [
        .. containers.Where(container => container.Config.Owner.Length == 0 && HasUnlistedBridge(container.Config.Host))
            .Where(container => container.Config.Host.Networks.Keys.Any(isInternal) || container.Endpoints.Any(IsOnInternalOverlay))
            .Select(container => container.Name).Order(StringComparer.Ordinal).Take(MaxNames),
    ];

    public static IEnumerable<Finding> Findings(string node, IReadOnlyList<string> names)
    {
        // A node has chosen these names, and the remedy is pasted into a shell.
        var plain = names.Where(name => name is [not '-', ..] && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '.' or '-'))
            .ToList();
        foreach (var name in plain.Take(MaxFindings))
        {
            yield return new(
                Finding.Warning,
                "isolation",
                node,
                $"container {name} is on an internal network and also on the default bridge, so it reaches other hosts",
                $"unless that is intended, run this on that node: `swarm network disconnect {Bridge} {name}`");
        }

        if (plain.Count > MaxFindings)
        {
            var text = $"{plain.Count - MaxFindings} more containers are on an internal network and also on the default bridge";
            yield return new(Finding.Warning, "isolation", node, text, "fix the others, and ask again");
        }
    }

    private static bool IsOnInternalOverlay(ContainerEndpoint endpoint) => endpoint.Lease is { IsInternal: true };

    /// <summary>The container's own MAC address and links were stored under the bridge too, whether or not the request listed it.</summary>
    private static bool HasUnlistedBridge(HostOptions host) => host is { NetworkMode: "default" or Bridge, FirstNetworkMode: null }
        && host.Networks.GetValueOrDefault(Bridge) is null or { MacAddress.Length: > 0 } or { Links.Count: > 0 };
}
