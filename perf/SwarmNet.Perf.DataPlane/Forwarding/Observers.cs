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

    private static readonly int Pairs = Smoke.Or(18, 1);

    private readonly Lab _lab = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly List<(Process Daemon, NetworkNamespace Host, HttpClient Metrics)> _nodes = [];
    private readonly HttpClient _api;
    private int _scrapes;
    private int _maps;
    private TimeSpan _spent;

    private Observers(string socket, IEnumerable<int> daemons)
    {
        _api = Client(static () => new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified), new UnixDomainSocketEndPoint(socket));
        foreach (int pid in daemons)
        {
            NetworkNamespace host = Open($"/proc/{pid}/ns/net");
            _nodes.Add((_lab.Own(Process.GetProcessById(pid)), host, Client(() => ConnectLoop.Open(host), new IPEndPoint(IPAddress.Loopback, 9323))));
        }
    }

    /// <summary>Prints the table. The namespaces are given as paths; <paramref name="daemons"/> are process ids.</summary>
    public static void Run(string socket, string server, string client, string vip, string outside, string node, string[] daemons)
    {
        using var observers = new Observers(socket, daemons.Select(static pid => int.Parse(pid, CultureInfo.InvariantCulture)));
        using var servers = new Servers(observers.Open(server), server, observers._lab.Folder);

        // The first scrape and map set things up, once in a daemon's life.
        observers.ObserveAsync().GetAwaiter().GetResult();
        Console.WriteLine(Row.Heading("observed", "not observed").Replace("ratio", "cost", StringComparison.Ordinal));
        foreach (bool keepAlive in Smoke.Or<bool[]>([true, false], [true]))
        {
            observers.Compare("virtual address", new TrafficPath(observers.Open(client), client, vip), keepAlive);
            observers.Compare("mesh", new TrafficPath(observers.Open(outside), outside, node, 8080), keepAlive);
        }

        Print("the observers' processor time in both daemons, of the machine's", "", "", 100 * (observers._spent / observers._clock.Elapsed) / Environment.ProcessorCount, 0);
        string map = observers._api.GetStringAsync("swarmnet/traffic").GetAwaiter().GetResult();
        if (!map.Contains("\"Missing\":[]", StringComparison.Ordinal) || !(Smoke.IsOn || map.Contains("\"Port\":8080", StringComparison.Ordinal)))
        {
            throw new InvalidOperationException($"the map does not show what was measured: {map}");
        }
    }

    public void Dispose() => _lab.Dispose();

    private static void Print(string title, string with, string without, double percent, double doubt) => Console.WriteLine(
        $"| {title} | {with} | {without} | {percent:0.00}{(doubt > 0 ? $" ± {doubt:0.00}" : "")} % | ≤ {GoalPercent} % | "
        + $"{(percent + doubt <= GoalPercent ? "WINS" : percent - doubt > GoalPercent ? "LOSES" : "UNDECIDED")} |");

    /// <summary>Means, not medians, which would hide what happens in few rounds; the doubt is two standard errors.</summary>
    private void Compare(string what, TrafficPath path, bool keepAlive)
    {
        if (!Smoke.IsOn)
        {
            // Fresh connections are faster until connection tracking has filled.
            Traffic.Requests(path, keepAlive);
        }

        List<double> with = [], without = [];
        for (int round = 0; round < 2 * Pairs; round++)
        {
            bool isObserved = round % 4 is 1 or 2;
            (isObserved ? with : without).Add(Round(path, keepAlive, isObserved));
        }

        double[] losses = [.. with.Zip(without, (a, b) => 100 * (b - a) / without.Average())];
        double mean = losses.Average();
        double doubt = 2 * Math.Sqrt(losses.Sum(loss => Math.Pow(loss - mean, 2)) / Math.Max(1, Pairs - 1) / Pairs);
        Print($"{what}: requests, {(keepAlive ? "kept-alive" : "fresh")} connections", $"{with.Average():#,0} /s", $"{without.Average():#,0} /s", mean, doubt);
    }

    private double Round(TrafficPath path, bool keepAlive, bool isObserved)
    {
        // As a first scrape leaves the kernel, or as it is without one.
        _nodes.ForEach(node => PortCounters.Read(node.Host, isObserved ? [(6, 8080)] : []));
        TimeSpan before = DaemonTime();
        Task observing = isObserved ? ObserveAsync() : Task.CompletedTask;
        double rate = Traffic.Requests(path, keepAlive);
        observing.GetAwaiter().GetResult();
        _spent += (DaemonTime() - before) * (isObserved ? 1 : -1);
        return rate > 0 ? rate : throw new InvalidOperationException($"nothing answers at {path.Address}");
    }

    /// <summary>A scrape of each node every 15 s and a map every 5 s; what fell due in a round without observers is made up for.</summary>
    private async Task ObserveAsync()
    {
        // Until the load has begun.
        await Task.Delay(50);
        for (; _scrapes * 15 <= _clock.Elapsed.TotalSeconds; _scrapes++)
        {
            await Task.WhenAll(_nodes.Select(static node => node.Metrics.GetByteArrayAsync("metrics")));
        }

        for (; _maps * 5 <= _clock.Elapsed.TotalSeconds; _maps++)
        {
            await _api.GetByteArrayAsync("swarmnet/traffic");
        }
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
