using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Overlay.Counting;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>What scraping and the traffic map cost, on the lab that <c>perf/run.sh observe</c> has made.</summary>
internal sealed class Observers : IDisposable
{
    private const double GoalPercent = 1;

    private static readonly int Pairs = Smoke.Or(250, 1);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(24);

    private readonly Lab _lab = new();
    private readonly List<(Process Daemon, NetworkNamespace Host, HttpClient Metrics)> _nodes = [];
    private readonly HttpClient _api;

    private Observers(string socket, IEnumerable<int> daemons)
    {
        _api = Client(static () => new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified), new UnixDomainSocketEndPoint(socket));
        foreach (int pid in daemons)
        {
            NetworkNamespace host = Open($"/proc/{pid}/ns/net");
            _nodes.Add((_lab.Own(Process.GetProcessById(pid)), host, Client(() => host.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream), new IPEndPoint(IPAddress.Loopback, 9323))));
        }
    }

    /// <summary>Prints the table. The namespaces are given as paths; <paramref name="daemons"/> are process ids.</summary>
    public static void Run(string socket, string server, string client, string vip, string outside, string node, string[] daemons)
    {
        using var observers = new Observers(socket, daemons.Select(static pid => int.Parse(pid, CultureInfo.InvariantCulture)));
        using var servers = new Servers(observers.Open(server), server, observers._lab.Folder);

        (string Name, TrafficPath Path)[] ways = [("virtual address", new(observers.Open(client), client, vip)), ("mesh", new(observers.Open(outside), outside, node, 8080))];
        var loads = Smoke.Or<bool[]>([true, false], [true]).SelectMany(keepAlive => ways.Select(way => (way.Name, way.Path, KeepAlive: keepAlive, WithBytes: false))).ToList();

        // The first scrape and map set things up, once in a daemon's life.
        observers.Observe(rounds: 1);
        string map = "";
        double share = DaemonsShare(() => map += observers.Observe(Smoke.Or(6, 1))) - DaemonsShare(static () => Thread.Sleep(Smoke.Or(15_000, 1)));
        if (map.Contains("\"Missing\":[{", StringComparison.Ordinal) || !(Smoke.IsOn || map.Contains("\"Port\":8080", StringComparison.Ordinal)))
        {
            throw new InvalidOperationException($"the map does not show what was measured: {map}");
        }

        Console.WriteLine("| measurement | requests | counters | daemons | together | target | met |\n| --- | ---: | ---: | ---: | ---: | --- | --- |");
        foreach ((string name, TrafficPath path, bool keepAlive, bool withBytes) in loads.Append(("mesh with `metrics-port-bytes`", ways[1].Path, true, true)))
        {
            using var load = SteadyLoad.Requests(path, keepAlive);
            (double rate, double loss, double doubt) = observers.CostOfCounters(load, withBytes);
            double cost = loss + share;
            Console.WriteLine($"| {name}, {(keepAlive ? "kept-alive" : "fresh")} connections | {rate:#,0} /s | {loss:0.00} % | {share:0.00} % | {cost:0.00} ± {doubt:0.00} % "
                + $"| ≤ {GoalPercent} % | {(cost + doubt <= GoalPercent ? "yes" : cost - doubt > GoalPercent ? "no" : "unclear")} |");
        }

        // In per cent of the machine, under each load in turn.
        double DaemonsShare(Action meanwhile)
        {
            (TimeSpan before, var clock) = (observers.DaemonTime(), Stopwatch.StartNew());
            foreach ((_, TrafficPath path, bool keepAlive, _) in loads)
            {
                using var load = SteadyLoad.Requests(path, keepAlive);
                meanwhile();
            }

            return 100 * ((observers.DaemonTime() - before) / clock.Elapsed) / Environment.ProcessorCount;
        }
    }

    public void Dispose() => _lab.Dispose();

    /// <summary>In per cent: the median loss of pairs of moments with and without the kernel's counters, and half of its 95 % confidence interval (by ranks).</summary>
    private (double Rate, double Loss, double Doubt) CostOfCounters(SteadyLoad load, bool withBytes)
    {
        if (load.Rate(TimeSpan.FromSeconds(2)) == 0)
        {
            throw new InvalidOperationException("no request is made");
        }

        List<double> with = [], without = [];
        for (int round = 0; round < 2 * Pairs; round++)
        {
            // As a scrape leaves the kernel, or as it is without one; then the kernel tidies up.
            bool isCounted = round % 4 is 1 or 2;
            _nodes.ForEach(node => PortCounters.Read(node.Host, isCounted ? [(6, 8080)] : [], withBytes));
            Thread.Sleep(Moment / 2);
            (isCounted ? with : without).Add(load.Rate(Moment));
        }

        double[] losses = [.. with.Zip(without, static (a, b) => 100 * (b - a) / b).Order()];
        int ranks = (int)Math.Sqrt(Pairs - 1);
        return (without.Average(), losses[Pairs / 2], (losses[(Pairs / 2) + ranks] - losses[(Pairs / 2) - ranks]) / 2);
    }

    /// <summary>Rounds of 5 s: a map in each, a scrape of all nodes in every third. The last map.</summary>
    private string Observe(int rounds)
    {
        string map = "";
        for (int round = 0; round < rounds; round++)
        {
            Task pause = Task.Delay(Smoke.Or(5000, 1));
            Task.WhenAll(_nodes.Where(_ => round % 3 == 0).Select(static node => node.Metrics.GetByteArrayAsync("metrics"))).Wait();
            map = _api.GetStringAsync("swarmnet/traffic").GetAwaiter().GetResult();
            pause.Wait();
        }

        return map;
    }

    private TimeSpan DaemonTime() => new(_nodes.Sum(static node => node.Daemon.TotalProcessorTime.Ticks));

    private NetworkNamespace Open(string path) => _lab.Own(NetworkNamespace.Open(path));

    private HttpClient Client(Func<Socket> open, EndPoint to)
    {
        return _lab.Own(new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectAsync, UseProxy = false }) { BaseAddress = new Uri("http://node") });

        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
        {
            Socket socket = open();
            await socket.ConnectAsync(to, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
    }
}
