namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>INPUT and FORWARD end in REJECT, as in Oracle Cloud's images. One host has iptables-nft, the other iptables-legacy.</summary>
[Category("Long")]
[Parallelizable]
public sealed class RejectLayoutTests : FirewallLayoutChecks
{
    private protected override Task ReloadAsync(LayoutHost host) => RunAsync(host, $"""
        iptables-{(host.Name == "node1" ? "nft" : "legacy")}-restore -w <<END
        *filter
        -A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
        -A INPUT -p icmp -j ACCEPT
        -A INPUT -i lo -j ACCEPT
        -A INPUT -s 10.77.0.0/24 -p tcp -m multiport --dports 2377,7946,8080 -j ACCEPT
        -A INPUT -s 10.77.0.0/24 -p udp -m multiport --dports 4789,7946,8080 -j ACCEPT
        -A INPUT -j REJECT --reject-with icmp-host-prohibited
        -A FORWARD -j REJECT --reject-with icmp-host-prohibited
        COMMIT
        END
        """);
}
