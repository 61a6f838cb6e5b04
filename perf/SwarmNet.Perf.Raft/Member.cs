using System.Text.Json.Serialization;
using SwarmNet.Raft;

namespace SwarmNet.Perf.Raft;

/// <summary>One of our processes: a member of a cluster behind the services of <c>Protos</c>. Arguments: NUMBER CLIENT-ADDRESS FOLDER PEER-ADDRESS...</summary>
internal static partial class Member
{
    private static long s_fsyncs;

    public static async Task RunAsync(string[] arguments)
    {
        await using RaftCluster<ulong> cluster = await RaftCluster.StartAsync(OptionsOf(arguments), new KeyValues());
        await ServeAsync(arguments, cluster, (put, token) => cluster.ProposeAsync(KeyValues.Command(put.Key, put.Value.Span), token));
    }

    /// <summary>The values become Base64 in JSON, so its log is a third larger than etcd's.</summary>
    public static async Task RunDictionaryAsync(string[] arguments)
    {
        await using var dictionary = await RaftDictionary.StartAsync(OptionsOf(arguments), ValueJson.Default.ReadOnlyMemoryByte);
        await ServeAsync(arguments, dictionary.Cluster, (put, token) => dictionary.SetAsync(put.Key, put.Value.Memory, token));
    }

    private static RaftClusterOptions OptionsOf(string[] arguments) => new()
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
            Interlocked.Increment(ref s_fsyncs);
        }),
    };

    private static Task ServeAsync(
        string[] arguments, RaftCluster<ulong> cluster, Func<PutRequest, CancellationToken, ValueTask<ulong>> write) =>
        MemberFront.RunAsync(
            arguments[1],
            write,
            () => new StatsResponse { Leads = cluster.IsLeader, Fsyncs = Interlocked.Read(ref s_fsyncs), Term = cluster.Status.Term },
            cluster.Completion);

    [JsonSerializable(typeof(ReadOnlyMemory<byte>))]
    private sealed partial class ValueJson : JsonSerializerContext;
}
