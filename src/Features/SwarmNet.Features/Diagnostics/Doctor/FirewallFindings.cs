using System.Net;
using SwarmNet.Engine.Firewall;
using SwarmNet.Gossip;
using SwarmNet.WireGuard;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>Which chains of the nodes' firewalls block the swarm's traffic, and the commands that open them. Pure.</summary>
internal static class FirewallFindings
{
    /// <summary>Of each list that a node sends.</summary>
    private const int MaxItems = 40;

    private static readonly string s_wireGuard = $"{PeerMeshOptions.DefaultPort}/udp";

    /// <summary>What the nodes must receive from each other.</summary>
    public static List<string> Ports(Survey survey, bool hasEncrypted) =>
    [
        .. survey.Nodes.Select(ManagerPort).OfType<string>().Distinct().Take(FactsQuestion.MaxPorts / 2),
        .. NodePorts(survey), .. hasEncrypted ? ["esp"] : Array.Empty<string>(),
    ];

    /// <summary>Nodes with the same chain and the same remedy share one finding.</summary>
    public static IEnumerable<Finding> Of(Survey survey) => NodeFindings.Merge(survey.Nodes.SelectMany(node => OfNode(survey, node)));

    /// <summary>Of one host. <paramref name="matters"/> chooses among the blocked ports.</summary>
    public static IEnumerable<Finding> OfHost(string name, HostFacts? facts, Func<FirewallBlock, bool> matters, bool hasPeers)
    {
        var blocks = (facts?.FirewallBlocks ?? []).OfType<FirewallBlock>().Take(MaxItems)
            .Where(block => block.IsForwarded || matters(block));
        foreach (var chain in blocks.GroupBy(block => (block.Chain, block.IsForwarded)))
        {
            // A closed port that matters now is an error of the probes already. They do not try ESP.
            var isError = chain.Key.IsForwarded || (hasPeers && chain.Any(block => block.Traffic == "esp"));
            var verb = chain.All(block => block.IsCertain) ? "blocks" : "may block";
            yield return new Finding(
                isError ? Finding.Error : Finding.Warning,
                "firewall",
                name,
                $"the {chain.Key.Chain} {verb} {Wording.Names(chain.Select(block => block.Traffic))}"
                    + (chain.Key.IsForwarded ? "" : " from other nodes"),
                string.Join("; ", chain.Select(block => block.Command).Distinct()))
            {
                IsFirewallCommand = true,
            };
        }

        foreach (var error in (facts?.FirewallErrors ?? []).OfType<string>().Take(MaxItems))
        {
            yield return new Finding(
                Finding.Warning,
                "firewall",
                name,
                $"its firewall cannot be checked or opened for containers: {error}",
                "install or repair iptables on that host");
        }
    }

    private static IEnumerable<Finding> OfNode(Survey survey, ExaminedNode node) => OfHost(
        node.Name,
        node.Facts,
        block => Needs(survey, node, block.Traffic) && (block.IsCertain || HasFailed(survey, node, block)),
        survey.Nodes.Count > 1);

    private static string[] NodePorts(Survey survey) => survey.IsWireGuardOnly ? [s_wireGuard] :
    [
        $"{GossipOptions.DefaultPort}/tcp", $"{GossipOptions.DefaultPort}/udp", $"{survey.DataPort}/udp",
        .. survey.UsesWireGuard ? [s_wireGuard] : Array.Empty<string>(),
    ];

    private static string? ManagerPort(ExaminedNode node) =>
        IPEndPoint.TryParse(node.Node.ManagerStatus?.Addr ?? "", out var address) ? $"{address.Port}/tcp" : null;

    private static bool Needs(Survey survey, ExaminedNode node, string port) =>
        port == "esp" || port == ManagerPort(node)
        || (NodePorts(survey).Contains(port) && (port != s_wireGuard || node.Node.Wireguard?.Host.IsBehindNat != true));

    /// <summary>A chain that admits some addresses only is usually right, so it is named only when a probe has failed.</summary>
    private static bool HasFailed(Survey survey, ExaminedNode node, FirewallBlock block) => survey.Paths.Any(path => path.To == node
        && ((block.Traffic == $"{survey.DataPort}/udp" && path is { HasFrames: true, Heard.LargestBytes: <= 0 })
            || path.Closed.Exists(kind => block.Traffic == kind switch
            {
                PortKind.Manager => ManagerPort(node),
                PortKind.GossipTcp => $"{GossipOptions.DefaultPort}/tcp",
                _ => $"{GossipOptions.DefaultPort}/udp",
            })));
}
