using SwarmNet.Linux;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>The processor time of the shipped daemon's paths in a lab, against the hosts' own network and against Docker's swarm.</summary>
/// <param name="lab">
/// By name, the lab's namespaces (<c>host1</c> to <c>host6</c>, <c>switch</c>, and the tasks <c>client</c>, <c>neighbour</c>,
/// <c>backend</c> and the published <c>server</c>) and its overlay addresses (<c>neighbour-address</c>, <c>backend-address</c>,
/// <c>server-address</c>, <c>encrypted-address</c>, <c>vip</c>).
/// The task <c>proxy</c> also publishes a UDP port.
/// Hosts 1 and 2 are the swarm. Hosts 3 and 4 have no rules, and hosts 5 and 6 only track connections.
/// The containers <c>routed-client</c>, <c>routed-server</c>, <c>vxlan-client</c> and <c>vxlan-server</c> are in no swarm.
/// </param>
internal sealed class DaemonPaths(IReadOnlyDictionary<string, string> lab)
{
    /// <summary>Published by the server's service, in both swarms.</summary>
    public const int MeshPort = 8080;

    private const double None = double.NaN;

    // A process on a host of the swarm would flatter the mesh, because it pays for the swarm's rules too.
    private const string Baseline = "hosts in no swarm";

    private readonly Dictionary<string, NetworkNamespace> _namespaces = [];
    private int _port = 7000;
    private int _rounds = 41;

    /// <summary>The rows that any kernel can measure.</summary>
    public void Run()
    {
        using SocketPair bare = Pair("host3", "host4", "10.77.0.14");
        using SocketPair tracked = Pair("host5", "host6", "10.77.0.16");
        using SocketPair members = Pair("host1", "host2", "10.77.0.12");
        using SocketPair tasks = Pair("client", "backend", lab["backend-address"]);
        using SocketPair published = Pair("client", "server", lab["server-address"]);
        using SocketPair withUdp = Pair("client", "proxy", lab["proxy-address"]);
        using SocketPair vip = Pair("client", "server", lab["vip"]);
        using SocketPair loopback = Pair("client", "client", "127.0.0.1");
        using SocketPair local = Pair("client", "neighbour", lab["neighbour-address"]);
        using SocketPair routed = Pair("routed-client", "routed-server", lab["routed-server-address"]);
        using SocketPair vxlan = Pair("vxlan-client", "vxlan-server", lab["vxlan-server-address"]);
        Console.WriteLine(Row.Heading("processor time", "compared with"));
        Compare("task to task on two hosts", tasks, Baseline, bare, None, None, None);
        Compare("task to task on two hosts", tasks, "a routed veth pair", routed, 1, None, None);
        Compare("task to task on two hosts", tasks, "plain VXLAN", vxlan, 1, 1, 1);
        Compare("task to published task on two hosts", published, "one that is not", tasks, 1.02, 1.02, None);
        Compare("task to a task with TCP and UDP ports", withUdp, "one without", tasks, 1.04, None, None);
        Compare("task to VIP on two hosts", vip, "the task's address", published, 1.03, 1.03, 1.03);
        Compare("task to task on one host", local, "loopback", loopback, 1.12, None, None);
        CompareMesh("mesh by the task's host", "10.77.0.12", 1.3, 1.4, 1.75);
        CompareMesh("mesh by another host", "10.77.0.11", 1.9, None, None);
        Compare("host to host in a swarm", members, Baseline, bare, 1.25, None, None);
        Compare("hosts that only track connections", tracked, Baseline, bare, None, None, None);
        if (Environment.GetEnvironmentVariable("STOCK_SWARM") is not null)
        {
            using StockSwarm stock = Stock();
            using var docker = new SocketPair(stock.TaskToTask.From, stock.Server, stock.TaskToTask.Address, _port++);
            Compare("task to task on two hosts", tasks, "Docker's overlay", docker, 0.65, 0.65, 0.65);
        }

        void CompareMesh(string title, string entry, params double[] targets)
        {
            using var mesh = new SocketPair(Namespace("host3"), Namespace("server"), entry, MeshPort);
            Compare(title, mesh, Baseline, bare, targets);
        }
    }

    /// <summary>
    /// An allowed flow against one on a network without a policy. The tasks are <c>client</c>, <c>neighbour</c> and <c>server</c>, and
    /// the same three with <c>guarded-</c> before their names.
    /// </summary>
    public void RunWithPolicy()
    {
        foreach ((string hosts, string server) in (ReadOnlySpan<(string, string)>)[("two hosts", "server"), ("one host", "neighbour")])
        {
            using SocketPair open = Pair("client", server, lab[$"{server}-address"]);
            using SocketPair guarded = Pair("guarded-client", $"guarded-{server}", lab[$"guarded-{server}-address"]);
            Compare($"{lab["rules"]} policy rules on {hosts}", guarded, "no policy", open, 1.05, 1.05, 1.05);
        }
    }

    /// <summary>
    /// The tasks <c>client</c> and <c>server</c> of a swarm over WireGuard, against a plain WireGuard link between their hosts, on which
    /// host 2 has <c>plain-address</c>. Everything must share one processor.
    /// </summary>
    public void RunOverWireGuard()
    {
        _rounds = 15;
        using var plain = new SocketPair(Namespace("host1"), Namespace("host2"), lab["plain-address"], _port++) { HasWorkers = true };
        using var tasks = new SocketPair(Namespace("client"), Namespace("server"), lab["server-address"], _port++) { HasWorkers = true };
        Console.WriteLine(Row.Heading("processor time", "compared with"));
        Compare("task to task", tasks, "plain WireGuard", plain, 1.2, 1.2, 1.2);
    }

    /// <summary>The rows for which Docker needs IPVS and both swarms need IPsec.</summary>
    public void RunInGuest()
    {
        _rounds = 9;
        using StockSwarm stock = Stock();
        StockService theirs = stock.AddPublishedService(MeshPort);
        Console.WriteLine(Row.Heading("processor time", "compared with"));
        Beside("task to task", Pair("client", "server", lab["server-address"]), Docker(theirs.Client, theirs.Address, _port++));
        Beside("task to VIP", Pair("client", "server", lab["vip"]), Docker(theirs.Client, theirs.VirtualAddress, _port++));
        foreach ((string title, int host) in (ReadOnlySpan<(string, int)>)[("mesh by the task's host", 2), ("mesh by another host", 1)])
        {
            var ours = new SocketPair(Namespace("switch"), Namespace("server"), $"10.77.0.1{host}", MeshPort);
            Beside(title, ours, Docker(stock.Switch, StockSwarm.AddressOf(host), MeshPort), target: 0.6);
        }

        Beside("encrypted", Pair("client", "server", lab["encrypted-address"]), Docker(theirs.Client, theirs.EncryptedAddress, _port++));

        SocketPair Docker(NetworkNamespace client, string address, int port) => new(client, theirs.Server, address, port);

        void Beside(string title, SocketPair ours, SocketPair docker, double target = 1)
        {
            using (ours)
            using (docker)
            {
                Compare(title, ours, "Docker", docker, target, target, target);
            }
        }
    }

    private static StockSwarm Stock() =>
        new(Environment.GetEnvironmentVariable("STOCK_SWARM")!, Environment.GetEnvironmentVariable("REFSWARM_DIR")!, hasServers: false);

    private NetworkNamespace Namespace(string name) =>
        _namespaces.TryGetValue(name, out NetworkNamespace? open) ? open : _namespaces[name] = NetworkNamespace.Open(lab[name]);

    private SocketPair Pair(string client, string server, string address) => new(Namespace(client), Namespace(server), address, _port++);

    private void Compare(string title, SocketPair ours, string peerName, SocketPair peer, params double[] targets)
    {
        string[] titles = [.. SocketPair.Loads.Select(load => $"{title}: {load}")];
        Row[] rows = Paired.RunMany(titles, "µs", goal: 0, lowerIsBetter: true, peerName, _rounds, ours.Measure, peer.Measure);
        foreach ((Row row, double target) in rows.Zip(targets))
        {
            Console.WriteLine(row with { Goal = target });
        }
    }
}
