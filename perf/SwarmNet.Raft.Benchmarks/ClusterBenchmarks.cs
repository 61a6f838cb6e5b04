using BenchmarkDotNet.Attributes;

namespace SwarmNet.Raft.Benchmarks;

/// <summary>Writes of 8 bytes at the leader, one at a time. The members share this process, so all their allocations count.</summary>
[MemoryDiagnoser]
public class ClusterBenchmarks
{
    private const int Writes = 16;

    private readonly byte[] _command = new byte[8];
    private RaftCluster<ulong>[] _members = [];
    private string _folder = "";

    [Params(1, 3)]
    public int Members { get; set; }

    [GlobalSetup]
    public void Setup()
    {
        _folder = Directory.CreateTempSubdirectory("swarmnet-bench-raft-").FullName;
        string network = $"127.{Random.Shared.Next(1, 255)}.{Random.Shared.Next(256)}";
        string[] addresses = [.. Enumerable.Range(1, Members).Select(member => $"{network}.{member}:27000")];
        _members = Task.WhenAll(addresses.Select(address => RaftCluster.StartAsync(
            new RaftClusterOptions
            {
                Address = address,
                Members = addresses,
                Certificates = RaftCertificates.None,
                Directory = Path.Combine(_folder, address),
                ElectionTicks = 100,
                SnapshotEntries = 0,
                Files = HostSystem.FilesWith(static _ => { }),
            },
            new LastIndex()))).GetAwaiter().GetResult();

        // The log in memory doubles at 4,096 entries, and the allocation check ends before it doubles again.
        for (int round = 0; round < 4200 / Writes; round++)
        {
            ProposeAsync();
        }
    }

    [GlobalCleanup]
    public void Cleanup()
    {
        Task.WaitAll(_members.Select(static member => member.DisposeAsync().AsTask()));
        Directory.Delete(_folder, recursive: true);
    }

    [Benchmark(OperationsPerInvoke = Writes)]
    public void ProposeAsync() => WriteAsync().GetAwaiter().GetResult();

    private async Task WriteAsync()
    {
        for (int i = 0; i < Writes; i++)
        {
            await _members[0].ProposeAsync(_command).ConfigureAwait(false);
        }
    }

    private sealed class LastIndex : IStateMachine<ulong>
    {
        public ulong Apply(ulong index, ReadOnlySpan<byte> command) => index;

        public Action<Stream> CaptureSnapshot() => static snapshot => snapshot.WriteByte(0);

        public void RestoreSnapshot(ulong index, Stream snapshot) => snapshot.ReadByte();
    }
}
