using SwarmNet.Raft;

namespace SwarmNet.Perf.Raft;

/// <summary>One of our processes: a member of a cluster behind the services of <c>Protos</c>. Arguments: NUMBER CLIENT-ADDRESS FOLDER PEER-ADDRESS...</summary>
internal static class Member
{
    public static async Task RunAsync(string[] arguments)
    {
        long fsyncs = 0;
        await using RaftCluster<ulong> cluster = await RaftCluster.StartAsync(
            new RaftClusterOptions
            {
                Address = arguments[2 + int.Parse(arguments[0])],
                Members = arguments[3..],
                Directory = arguments[2],
                // As etcd's members beside it.
                Certificates = RaftCertificates.None,
                SnapshotEntries = 100_000,
                Files = HostSystem.FilesWith(file =>
                {
                    RandomAccess.FlushToDisk(file);
                    Interlocked.Increment(ref fsyncs);
                }),
            },
            new KeyValues());

        await MemberFront.RunAsync(
            arguments[1],
            (command, cancellationToken) => cluster.ProposeAsync(command, cancellationToken),
            () => new StatsResponse { Leads = cluster.IsLeader, Fsyncs = Interlocked.Read(ref fsyncs), Term = cluster.Status.Term },
            cluster.Completion);
    }
}
