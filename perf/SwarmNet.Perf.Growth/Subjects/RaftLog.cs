using System.Runtime.InteropServices;
using SwarmNet.Raft;

namespace SwarmNet.Perf.Growth.Subjects;

/// <summary>The log of one member in the temporary folder, with fsync and snapshots, under a state machine that keeps every entry. Reading back is a restart.</summary>
internal sealed class RaftLog : IStateMachine<int>
{
    private const int Writers = 256;
    private const string Address = "127.0.0.1:7001";
    private static readonly RaftCertificates Certificates = RaftCertificates.SelfSigned();

    private readonly List<long> _entries = [];

    public static async Task RunAsync(Trial trial)
    {
        string folder = Directory.CreateTempSubdirectory("swarmnet-growth-").FullName;
        var options = new RaftClusterOptions { Address = Address, Members = [Address], Certificates = Certificates, Directory = folder };
        byte[] command = new byte[sizeof(long)];
        int written = 0;
        try
        {
            await using (RaftCluster<int> member = await RaftCluster.StartAsync(options, new RaftLog()))
            {
                await trial.LoadAsync(() => Parallel.ForAsync(0, trial.Count, new ParallelOptions { MaxDegreeOfParallelism = Writers }, async (_, token) => await member.ProposeAsync(command, token)));
                await trial.ChangeAsync(async () => Trial.Check((written = await member.ProposeAsync(command)) > trial.Count));
            }

            var restored = new RaftLog();
            Task stopped = Task.CompletedTask;
            await trial.ReviewAsync(async () =>
            {
                RaftCluster<int> member = await RaftCluster.StartAsync(options, restored);
                await member.ReadIndexAsync();
                Trial.Check(restored._entries.Count == written);
                stopped = Task.Run(() => member.DisposeAsync().AsTask());
            });
            await stopped;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    public int Apply(ulong index, ReadOnlySpan<byte> command)
    {
        _entries.Add(BitConverter.ToInt64(command));
        return _entries.Count;
    }

    public Action<Stream> CaptureSnapshot()
    {
        long[] entries = [.. _entries];
        return snapshot => snapshot.Write(MemoryMarshal.AsBytes(entries.AsSpan()));
    }

    public void RestoreSnapshot(ulong index, Stream snapshot)
    {
        using var bytes = new MemoryStream();
        snapshot.CopyTo(bytes);
        _entries.Clear();
        _entries.AddRange(MemoryMarshal.Cast<byte, long>(bytes.ToArray().AsSpan()));
    }
}
