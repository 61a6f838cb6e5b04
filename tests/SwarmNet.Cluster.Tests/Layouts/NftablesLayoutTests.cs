namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>An nftables ruleset whose policies are drop. Loading it flushes every table, SwarmNet's included.</summary>
[Category("Long")]
[Parallelizable]
public sealed class NftablesLayoutTests : FirewallLayoutChecks
{
    private protected override Task ReloadAsync(LayoutHost host) => RunAsync(host, """
        nft -f - <<END
        flush ruleset
        table inet filter {
            chain input {
                type filter hook input priority filter; policy drop
                ct state vmap { established : accept, related : accept, invalid : drop }
                iif lo accept
                meta l4proto { icmp, ipv6-icmp } accept
                tcp dport { 2377, 7946, 8080 } accept
                udp dport { 4789, 7946, 8080 } accept
            }
            chain forward {
                type filter hook forward priority filter; policy drop
                ct state invalid drop
            }
        }
        END
        """);
}
