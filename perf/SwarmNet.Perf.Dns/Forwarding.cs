using SwarmNet.Dns.Linux;
using SwarmNet.Linux;

namespace SwarmNet.Perf.Dns;

/// <summary>Names that nobody has asked before, through a new forwarder to an upstream that is slow, loses datagrams, or gets them all at once.</summary>
internal static class Forwarding
{
    /// <summary>The verdicts of the first server against the others.</summary>
    public static async Task<List<Row>> MeasureAsync(string measurement, IEnumerable<string> names)
    {
        bool isBurst = measurement == "burst";
        int count = Smoke.Or(isBurst ? 5000 : 1000, 20);
        List<(string Name, double Figure)> figures = [];
        foreach (string name in names)
        {
            using var server = Server.Start(name, Role.Forwarder);
            using var inside = NetworkNamespace.Open(server.Namespace);
            await using var distant = NamespaceDnsServer.Start(new() { IsRecursionAvailable = true });
            var upstream = new Upstream(TimeSpan.FromMilliseconds(Smoke.Or(isBurst ? 600 : 50, 1)));
            using DnsListener listener = distant.Listen(inside, Upstream.EndPoint, upstream);

            // Each may learn how far away its upstream is, and load the code that it needs.
            Client.Check(server, Upstream.Questions(0, 1));
            Client.Latencies(server, Upstream.Questions(1, Smoke.Or(250, 1)), 500);
            upstream.Loss = measurement == "lossy" ? 0.05 : 0;
            double[] latencies = Client.Latencies(server, Upstream.Questions(1000, count), isBurst ? 10_000 : 500);
            int p99 = count * 99 / 100;
            figures.Add((name, isBurst ? latencies.Length : p99 < latencies.Length ? latencies[p99] : 1000 * Client.TimeoutSeconds));
        }

        double ours = figures[0].Figure;
        string title = isBurst ? "5,000 questions open at once: answered" : $"forwarding, upstream 50 ms away{(measurement == "lossy" ? " that loses 5 %" : "")}: p99";
        List<Row> rows = [.. figures.Skip(1).Select(peer => new Row(title, ours, peer.Figure, isBurst ? "" : "ms", 1, !isBurst, peer.Name))];
        return isBurst ? [new Row("5,000 questions open at once: not answered", count - ours, null, "", 0, true), .. rows] : rows;
    }
}
