using System.Net;
using SwarmNet.Gossip;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;

namespace SwarmNet.Perf.Growth.Subjects;

/// <summary>Small entries in what the rest is made of.</summary>
internal static class Entries
{
    public static Subject Subject { get; } = new("entries", "Entries of tables and logs", "reading all back",
        [new Workload("nf_tables set", KernelSet), new Workload("gossip table", GossipTableAsync, Largest: 70_000), new Workload("Raft's log", RaftLog.RunAsync)]);

    private static Task KernelSet(Trial trial)
    {
        var table = new NfTable(NfFamily.Ip, "growth");
        using NetworkNamespace ns = NetworkNamespace.CreateUnpinned();
        using NfTablesSocket socket = NfTablesSocket.Open(ns);
        socket.Execute(new NfTablesBatch().AddTable(table).AddSet(table, new NfSet { Name = "addresses", Key = NfType.Ipv4Address }));
        int next = trial.Count;
        trial.Load(() => Add(0, trial.Count));
        trial.Change(() => Add(next++, 1));
        trial.Review(() => Trial.Check(socket.GetElements(table, "addresses").Count > trial.Count / 2)); // not all, while the kernel makes room
        socket.Execute(new NfTablesBatch().DeleteTable(table));
        return Task.CompletedTask;

        void Add(int first, int count)
        {
            NfElements elements = new NfTablesBatch().AddElements(table, "addresses");
            for (int number = first; number < first + count; number++)
            {
                elements.Key([10, (byte)(number >> 16), (byte)(number >> 8), (byte)number]);
            }

            socket.Execute(elements.End());
        }
    }

    /// <summary>What its owner pays; the way to the others takes rounds of gossip, which <c>gossip-sim</c> counts. An entry takes 57 bytes of its owner's 4 MiB.</summary>
    private static async Task GossipTableAsync(Trial trial)
    {
        await using NetworkDb owner = NetworkDb.Start(new GossipOptions { Name = "a", BindAddress = IPAddress.Loopback, Port = 0 });
        owner.JoinNetwork("n");
        string[] keys = [.. Enumerable.Range(0, trial.Count).Select(static number => $"{number:x}")];
        byte version = 0;
        trial.Load(() => Array.ForEach(keys, key => owner.CreateEntry("n", "t", key, [version])));
        trial.Change(() => owner.UpdateEntry("n", "t", keys[trial.Count / 2], [++version]));
        trial.Review(() => Trial.Check(owner.Entries("n", "t").Count == trial.Count));
    }
}
