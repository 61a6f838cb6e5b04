using SwarmNet.Perf;
using SwarmNet.Perf.Dns;

// serve ...: one of our servers. Otherwise the words of perf/run.sh dns: measurements (zone, slow, lossy, burst; without any, all) and the peers to start.
if (args is ["serve", string kind, string address, string role])
{
    await OurServer.RunAsync(kind, address, Enum.Parse<Role>(role));
    return 0;
}

string[] measurements = ["zone", "slow", "lossy", "burst"];
string[] peers = ["portable", "dnsmasq", "unbound", "bind9", "knot", "nsd", "stock"];
if (args.Except(measurements).Except(peers).FirstOrDefault() is { } unknown)
{
    Console.Error.WriteLine($"\"{unknown}\" is neither a measurement ({string.Join(", ", measurements)}) nor a peer ({string.Join(", ", peers)}).");
    return 2;
}

// On its one processor the pool has one thread, which may be the one that waits for dnsperf: the upstream would stand still until a second is added.
ThreadPool.SetMinThreads(4, 4);
string folder = Environment.CurrentDirectory = Directory.CreateTempSubdirectory("swarmnet-perf-dns-").FullName;
try
{
    List<Row> rows = [];
    List<string> figures = [];
    string[] servers = ["SwarmNet", "swarm", .. Chosen(peers)];
    foreach (string measurement in Chosen(measurements))
    {
        Console.Error.WriteLine(measurement + " ...");
        rows.AddRange(measurement == "zone" ? Peak.Measure(servers, figures) : await Forwarding.MeasureAsync(measurement, servers.Except(["swarm", "portable", "knot", "nsd"])));
    }

    Console.WriteLine(Row.Heading("SwarmNet", "peer"));
    rows.ForEach(Console.WriteLine);
    figures.ForEach(Console.WriteLine);
    return 0;
}
catch (Exception exception)
{
    // The servers must not outlive a measurement that failed.
    Console.Error.WriteLine(exception);
    return 1;
}
finally
{
    Directory.Delete(folder, recursive: true);
}

IEnumerable<string> Chosen(string[] all) => all.Any(args.Contains) ? all.Intersect(args) : all;
