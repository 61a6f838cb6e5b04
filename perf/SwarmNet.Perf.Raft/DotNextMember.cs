using System.Buffers;
using System.Net;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace SwarmNet.Perf.Raft;

/// <summary>As <see cref="Member"/>, with DotNext.Net.Cluster: its TCP transport and its write-ahead log, and our timeouts.</summary>
internal static class DotNextMember
{
    public static async Task RunAsync(string[] arguments)
    {
        RaftCluster.TcpConfiguration configuration = new(IPEndPoint.Parse(arguments[2 + int.Parse(arguments[0])]))
        {
            LowerElectionTimeout = 600,
            UpperElectionTimeout = 1200,
            HeartbeatThreshold = 1.0 / 6,
            TransmissionBlockSize = 64 << 10,
            ColdStart = false,
            ConfigurationStorage = null,
        };
        var members = ((InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!)
            .CreateInitialConfigurationBuilder();
        Array.ForEach(arguments[3..], address => members.Add(IPEndPoint.Parse(address)));
        members.Build();

        await using Machine machine = new(Path.Combine(arguments[2], "snapshots"));
        await machine.RestoreAsync();

        // This version always flushes an entry before it counts. Its default chunk is one page, which is a file for every 15 writes.
        await using WriteAheadLog log = new(new WriteAheadLog.Options { Location = arguments[2], ChunkSize = 16 << 20 }, machine);
        await using RaftCluster cluster = new(configuration) { AuditTrail = log };
        await cluster.StartAsync(CancellationToken.None);
        await MemberFront.RunAsync(
            arguments[1],
            async (put, cancellationToken) =>
            {
                await cluster.ReplicateAsync(KeyValues.Command(put.Key, put.Value.Span), token: cancellationToken);
                return 0;
            },
            () => new StatsResponse { Leads = cluster.Leader is { IsRemote: false }, Term = (ulong)cluster.Term },
            Task.Delay(Timeout.Infinite));
    }

    private sealed class Machine(string folder) : SimpleStateMachine(new DirectoryInfo(folder))
    {
        private readonly KeyValues _values = new();

        protected override ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token)
        {
            using FileStream snapshot = snapshotFile.Open(FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            _values.RestoreSnapshot(0, snapshot);
            return default;
        }

        protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token)
        {
            MemoryStream snapshot = new();
            _values.CaptureSnapshot()(snapshot);
            return writer.Invoke(snapshot.ToArray(), token);
        }

        protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            if (entry.TryGetPayload(out ReadOnlySequence<byte> command) && !command.IsEmpty)
            {
                _values.Apply((ulong)entry.Index, command.IsSingleSegment ? command.FirstSpan : command.ToArray());
            }

            return new(entry.Index % 100_000 == 0);
        }
    }
}
