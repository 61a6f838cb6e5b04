namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Every host has a firewall that denies by default. Only the public ones open a port.</summary>
[Category("Long")]
[Parallelizable]
public sealed class HomesLayoutTests : HomesLayoutChecks
{
    [Test]
    public async Task Bench_measures_a_relayed_path()
    {
        var bench =
            await Lab.SwarmAsync("node1", 300, "bench", "--rounds", "1", "--duration", "200ms", "--path", "task", "--pair", "node3:node5");
        TestContext.Out.WriteLine(bench.Output + bench.Error);
        Assert.That(bench.Output, Does.Match(@"node3: .*WireGuard relayed by node[12], MTU 1360").And.Match(@"(?m)^\s*task +\d"));
    }

    private protected override async Task PrepareHostAsync(LayoutHost host)
    {
        var (manager, wireGuard) = (host.Name == "node1", host.Name is "node1" or "node2");
        (await Lab.OnAsync(host.Name, "sh", "-ec", host.Name is "node2" or "node4"
            ? $"""
                iptables -A INPUT -i lo -j ACCEPT
                iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
                {(wireGuard ? "iptables -A INPUT -p udp --dport 7945 -j ACCEPT" : "")}
                iptables -A INPUT -p tcp --dport 8080 -j ACCEPT
                iptables -A INPUT -p udp --dport 8080 -j ACCEPT
                iptables -P INPUT DROP
                iptables -P FORWARD DROP
                """
            : $$"""
                nft -f - <<EOF
                table inet filter {
                    chain input {
                        type filter hook input priority 0; policy drop
                        iif lo accept
                        ct state established,related accept
                        meta l4proto { tcp, udp } th dport 8080 accept
                        {{(wireGuard ? "udp dport 7945 accept" : "")}}
                        {{(manager ? "tcp dport 2377 accept" : "")}}
                    }
                    chain forward { type filter hook forward priority 0; policy drop; }
                }
                EOF
                """)).Ok();
    }
}
