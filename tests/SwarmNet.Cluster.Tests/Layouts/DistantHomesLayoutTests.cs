namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Each packet between two hosts is delayed by 40 ms, and one in a hundred is lost.</summary>
[Category("Long")]
[Parallelizable]
public sealed class DistantHomesLayoutTests : HomesLayoutChecks
{
    /// <summary>A packet passes the router twice, and is tracked and translated only the second time.</summary>
    private protected override async Task PrepareHostAsync(LayoutHost host)
    {
        if (host.Name == "node1")
        {
            Swarm.IsLossy = true;
            var (source, program) = (Path.Combine(TestContext.CurrentContext.TestDirectory, "Layouts", "delay.c"), $"{Lab.Folder}/delay");
            (await Swarm.InNetworkAsync("outside", "sh", "-ec", $$"""
                gcc -O2 -o {{program}} {{source}}
                {{program}} delay0 40 10
                ip link set delay0 up txqueuelen 5000
                ip address add 192.0.2.1/32 dev delay0
                echo 2 >/proc/sys/net/ipv4/conf/delay0/rp_filter
                ip route add default dev delay0 table 200
                nft -f - <<EOF
                table ip delay {
                    chain first {
                        type filter hook prerouting priority raw
                        iifname "node*" fib daddr type != local notrack meta mark set 200
                    }
                }
                EOF
                nft insert rule ip lab forward oifname delay0 accept
                ip rule add fwmark 200 table 200
                """)).Ok();
        }
    }
}
