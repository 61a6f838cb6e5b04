using System.Text.RegularExpressions;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Gateway;

namespace SwarmNet.Overlay.Firewall;

/// <summary>A host's links as an <see cref="InputGate"/> sees them, by their indexes. Pure.</summary>
/// <param name="Entrances">Those on which other hosts' packets arrive.</param>
/// <param name="OtherEngines">The bridges of Docker's and Podman's containers.</param>
internal sealed partial record GateLinks(ValueList<int> Entrances, ValueList<int> OtherEngines)
{
    /// <summary>The start of the names of this package's links, other than a gateway's ports.</summary>
    public const string OwnPrefix = "swarm_";

    public static GateLinks Of(IReadOnlyList<LinkEntry> links) => new(
        [.. links.Where(IsEntrance).Select(static link => link.Index).Order()],
        [.. links.Where(IsOfOtherEngine).Select(static link => link.Index).Order()]);

    public static bool IsEntrance(LinkEntry link) => link is { Master: 0, Name: not "lo" } && !HostGateway.LeadsToContainers(link)
        && !link.Name.StartsWith(OwnPrefix, StringComparison.Ordinal) && !IsOfOtherEngine(link);

    private static bool IsOfOtherEngine(LinkEntry link) => link.Kind == "bridge" && EngineBridge().IsMatch(link.Name);

    [GeneratedRegex(@"\A(docker0|docker_gwbridge|br-[0-9a-f]{12}|(cni-)?podman[0-9]+)\z")]
    private static partial Regex EngineBridge();
}
