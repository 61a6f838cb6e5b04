using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using SwarmNet.Engine.Networks;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>Examines a host that is in no swarm yet, against the default ports and the default address pool.</summary>
internal static class HostDoctor
{
    private static readonly string[] s_ports = ["2377/tcp", "7946/tcp", "7946/udp", "4789/udp"];

    // The pool's first subnet goes to the ingress network, which may overlap anything.
    private static readonly Dictionary<string, string?> s_subnets =
        Enumerable.Range(1, SwarmDoctor.SubnetsAhead).ToDictionary(n => $"10.0.{n}.0/24", _ => (string?)null);

    public static DoctorReport Examine(string name, string version, string folder, IReadOnlyList<string> bridged, ILocalNetworks? networks)
    {
        using var host = Rtnetlink.Open();
        var address = host.GetAddresses().Select(entry => entry.Address).Where(one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal)
            .OrderBy(one => one.AddressFamily != AddressFamily.InterNetwork).FirstOrDefault(IPAddress.Any);
        var facts = HostFacts.Read(version, folder, s_subnets.Keys.Select(IPNetwork.Parse), encrypted: null).WithFirewall(s_ports, address);
        var sockets = IPGlobalProperties.GetIPGlobalProperties();
        var taken = sockets.GetActiveTcpListeners().Select(end => $"{end.Port}/tcp")
            .Concat(sockets.GetActiveUdpListeners().Select(end => $"{end.Port}/udp"));
        return Judge(name, facts with { Bridged = bridged }, taken, networks?.Conflicts());
    }

    /// <summary>Pure. <paramref name="taken"/> are the ports that have a listener, such as <c>7946/udp</c>.</summary>
    public static DoctorReport Judge(string name, HostFacts facts, IEnumerable<string> taken, IEnumerable<NodeProblem>? problems = null)
    {
        Finding[] findings =
        [
            .. NodeFindings.Host(name, facts, s_subnets),
            .. FirewallFindings.OfHost(name, facts, block => block.IsCertain, hasPeers: false),
            .. (problems ?? []).Select(problem => NodeFindings.Of(name, problem)),

            // Only gossip's port cannot be changed.
            .. s_ports.Intersect(taken).Select(port => new Finding(
                port.StartsWith("7946/", StringComparison.Ordinal) ? Finding.Error : Finding.Warning,
                "port",
                name,
                $"another program uses {port}, which a swarm needs",
                "stop that program, which `ss -tulpn` names; a Docker Engine must leave its swarm")),
        ];
        var ordered = findings.OrderBy(finding => finding.Severity != Finding.Error);
        return new DoctorReport
        {
            Nodes = 1,
            Findings = [.. ordered.Select(finding => (finding with { Text = $"{name}: {finding.Text}" }).Printable())],
            HostOnly = true,
        };
    }
}
