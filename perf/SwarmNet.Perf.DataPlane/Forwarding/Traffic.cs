using System.Diagnostics;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>
/// One path beside another, by well-known load generators. Whole seconds differ by a tenth on a shared machine, which hides what is asked here: so both loads run all along, on the
/// servers' one processor, and take turns of 60 ms.
/// </summary>
/// <param name="what">Begins the rows' titles.</param>
/// <param name="ours">Our path.</param>
/// <param name="peer">The path it is compared with.</param>
/// <param name="peerName">Its name.</param>
/// <param name="goal">The share of the peer's speed that ours should have. Below 1 it has its tolerance in it.</param>
internal sealed class Traffic(string what, TrafficPath ours, TrafficPath peer, string peerName, double goal = 1)
{
    private const int Turns = 81;
    private static readonly int Connects = Smoke.Or(10_000, 10);

    /// <summary>What is measured must be what is promised: the server sees the client's own address.</summary>
    public static void ExpectSource(TrafficPath path, string address)
    {
        using Process curl = Lab.Start(path.NsPath, $"curl -s --max-time 10 http://{path.Address}:{path.HttpPort}/");
        string answer = curl.StandardOutput.ReadToEnd().Trim();
        if (answer != address)
        {
            throw new InvalidOperationException($"the server behind {path.Address}:{path.HttpPort} sees \"{answer}\" instead of {address}");
        }
    }

    public IEnumerable<Row> All() => [Throughput(1), Throughput(8), Requests(keepAlive: true), Requests(keepAlive: false), .. Connect()];

    /// <summary>A server of iperf3 takes one client at a time: the peer has another.</summary>
    public Row Throughput(int streams)
    {
        double warm = Smoke.Or(2, 0.01);
        using SteadyLoad one = SteadyLoad.Bulk(ours, streams, ours.BulkPort).WarmUp(warm), other = SteadyLoad.Bulk(peer, streams, Servers.OtherBulkPort).WarmUp(warm);
        return InTurns($"throughput, {streams} stream{(streams == 1 ? "" : "s")}", "Gbit/s", one, other);
    }

    public Row Requests(bool keepAlive)
    {
        int warm = Smoke.Or(5000, 50);
        using SteadyLoad one = SteadyLoad.Requests(ours, keepAlive).WarmUp(warm), other = SteadyLoad.Requests(peer, keepAlive).WarmUp(warm);
        return InTurns($"requests, {(keepAlive ? "kept-alive" : "fresh")} connections", "/s", one, other);
    }

    /// <summary>One of ours, one of the peer's, and so on.</summary>
    public IEnumerable<Row> Connect()
    {
        List<double> mine = [], theirs = [];
        for (int i = 0; i < 2 * Connects; i++)
        {
            (TrafficPath path, List<double> times) = i % 4 is 0 or 3 ? (ours, mine) : (peer, theirs);
            times.Add(ConnectLoop.Time(path) is var time && double.IsNaN(time) ? throw new InvalidOperationException($"a connect to {path.Address}:{path.HttpPort} failed") : time);
        }

        return [RowOf("median", 0.5), RowOf("99 of 100 within", 0.99)];

        Row RowOf(string title, double share) =>
            new($"{what}: connect, {title}", ConnectLoop.Percentile(mine, share), ConnectLoop.Percentile(theirs, share), "µs", 1 / goal, LowerIsBetter: true, peerName);
    }

    private Row InTurns(string title, string unit, SteadyLoad one, SteadyLoad other) =>
        Paired.Run($"{what}: {title}", unit, goal, lowerIsBetter: false, peerName, Turns, one.Turn, other.Turn);
}
