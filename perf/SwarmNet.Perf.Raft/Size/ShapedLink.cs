using System.Diagnostics;
using System.Text.Json;

namespace SwarmNet.Perf.Raft;

/// <summary>
/// Two hosts, with this program's network namespace as their router. Each direction has a token bucket with a queue of 200 ms. The
/// program that SWARMNET_PERF_DELAY names adds the whole round trip on the way back, because not every kernel has netem.
/// </summary>
internal sealed class ShapedLink : IDisposable
{
    public const string Near = "10.253.1.2";
    public const string Far = "10.253.2.2";

    private readonly string _prefix = $"swnperf{Environment.ProcessId}-end";

    public ShapedLink(int megabits, int roundTripMilliseconds)
    {
        // Also when the program is told to stop.
        AppDomain.CurrentDomain.ProcessExit += OnExit;
        Run($$"""
            echo 1 >/proc/sys/net/ipv4/ip_forward
            echo 0 | tee /proc/sys/net/ipv4/conf/all/rp_filter >/proc/sys/net/ipv4/conf/default/rp_filter
            for end in 1 2; do
                ip netns add {{_prefix}}$end
                ip link add to$end up type veth peer eth0 netns {{_prefix}}$end
                ip address add 10.253.$end.1/24 dev to$end
                ip -n {{_prefix}}$end address add 10.253.$end.2/24 dev eth0
                ip -n {{_prefix}}$end link set lo up
                ip -n {{_prefix}}$end link set eth0 up
                ip -n {{_prefix}}$end route add default via 10.253.$end.1
                tc qdisc add dev to$end root tbf rate {{megabits}}mbit burst {{Math.Max(16, megabits)}}k latency 200ms
            done
            if [ {{roundTripMilliseconds}} -gt 0 ]; then
                "$SWARMNET_PERF_DELAY" delay0 {{roundTripMilliseconds}} 0
                ip link set delay0 up txqueuelen 5000
                ip route add default dev delay0 table 200
                ip rule add iif to2 table 200
            fi
            """);
    }

    /// <summary>What has gone to the far host, with all headers.</summary>
    public static long SentBytes
    {
        get
        {
            using JsonDocument queues = JsonDocument.Parse(Run("tc -s -j qdisc show dev to2"));
            return queues.RootElement[0].GetProperty("bytes").GetInt64();
        }
    }

    /// <summary>The command that runs a program on the host with this address.</summary>
    public string[] On(string host, string program) => ["ip", "netns", "exec", _prefix + (host == Near ? 1 : 2), "dotnet", program];

    public void Dispose()
    {
        AppDomain.CurrentDomain.ProcessExit -= OnExit;

        // The delaying program ends with its link. After a failed start, some of these do not exist.
        Run($$"""
            set +e
            exec 2>&1
            ip rule delete iif to2 table 200
            for link in delay0 to1 to2; do ip link delete $link; done
            for end in 1 2; do ip netns delete {{_prefix}}$end; done
            exit 0
            """);
    }

    private static string Run(string script)
    {
        using Process shell = Process.Start(new ProcessStartInfo("sh", ["-ec", script]) { RedirectStandardOutput = true })!;
        string output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        return shell.ExitCode == 0 ? output : throw new IOException($"This script has failed:\n{script}");
    }

    private void OnExit(object? sender, EventArgs e) => Dispose();
}
