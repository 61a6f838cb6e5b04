using SwarmNet.Linux;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>The processor time of the shipped daemon's paths in a lab, against the hosts' own network and Docker's overlay.</summary>
internal static class DaemonPaths
{
    /// <summary>Published by the server's service.</summary>
    private const int MeshPort = 8080;
    private const int Rounds = 41;

    /// <param name="namespaces">Paths of: hosts 1 to 4, of which the last two are in no swarm; two tasks on host 1; one on host 2.</param>
    /// <param name="neighbour">The overlay address of the second task.</param>
    /// <param name="server">The overlay address of the third.</param>
    public static void Run(string[] namespaces, string neighbour, string server)
    {
        NetworkNamespace[] all = [.. namespaces.Select(NetworkNamespace.Open)];
        (NetworkNamespace client, NetworkNamespace remote, NetworkNamespace outside) = (all[4], all[6], all[2]);
        using var bare = new SocketPair(outside, all[3], "10.77.0.14", 7000);
        using var members = new SocketPair(all[0], all[1], "10.77.0.12", 7001);
        using var tasks = new SocketPair(client, remote, server, 7002);
        using var loopback = new SocketPair(client, client, "127.0.0.1", 7003);
        using var local = new SocketPair(client, all[5], neighbour, 7004);
        using var process = new SocketPair(outside, all[1], "10.77.0.12", 7005);
        using var mesh = new SocketPair(outside, remote, "10.77.0.12", MeshPort);
        Console.WriteLine(Row.Heading("processor time", "compared with"));
        Compare("task to task on two hosts", tasks, "hosts in no swarm", bare, 1.25, 1.35, double.NaN);
        Compare("task to task on one host", local, "loopback", loopback, 1.12, double.NaN, double.NaN);
        Compare("mesh by the task's host", mesh, "process of the host", process, double.NaN, double.NaN, 1.15);
        Compare("host to host in a swarm", members, "hosts in no swarm", bare, double.NaN, double.NaN, double.NaN);
        if (Environment.GetEnvironmentVariable("STOCK_SWARM") is { } tool)
        {
            using var stock = new StockSwarm(tool, Environment.GetEnvironmentVariable("REFSWARM_DIR")!, hasServers: false);
            using var docker = new SocketPair(stock.TaskToTask.From, stock.Server, stock.TaskToTask.Address, 7006);
            Compare("task to task on two hosts", tasks, "Docker's overlay", docker, 0.65, 0.65, 0.65);
        }
    }

    private static void Compare(string title, SocketPair ours, string peerName, SocketPair peer, params double[] targets)
    {
        string[] titles = [.. SocketPair.Loads.Select(load => $"{title}: {load}")];
        Row[] rows = Paired.RunMany(titles, "µs", goal: 0, lowerIsBetter: true, peerName, Rounds, ours.Measure, peer.Measure);
        foreach ((Row row, double target) in rows.Zip(targets))
        {
            Console.WriteLine(row with { Goal = target });
        }
    }
}
