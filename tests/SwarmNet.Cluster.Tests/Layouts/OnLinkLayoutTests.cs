namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Hosts with /32 addresses that reach everything, even each other, through an on-link gateway, as at Hetzner.</summary>
[Category("Long")]
[Parallelizable]
public sealed class OnLinkLayoutTests() : LayoutChecks("flat")
{
    private protected override async Task PrepareHostAsync(LayoutHost host)
    {
        (await Swarm.InNetworkAsync("outside", "sysctl", "-w", "net.ipv4.ip_forward=1")).Ok();
        (await Swarm.InNetworkAsync(host.Name, "sh", "-ec", $"""
            sysctl -w net.ipv4.conf.all.accept_redirects=0 net.ipv4.conf.eth0.accept_redirects=0
            ip -4 addr flush dev eth0
            ip addr add {host.Address}/32 dev eth0
            ip route add default via {Outside} dev eth0 onlink
            """)).Ok();
    }
}
