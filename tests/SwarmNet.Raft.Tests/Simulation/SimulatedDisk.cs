using System.Buffers;
using System.Diagnostics.CodeAnalysis;

namespace SwarmNet.Raft.Tests;

/// <summary>
/// What survives a crash: the log and the snapshots of a node, written and recovered by its own code, on simulated files. Beside them is what they
/// should hold; each recovery is compared with that.
/// </summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "A crash disposes nothing.")]
internal sealed class SimulatedDisk
{
    // So that nearly every write begins a segment, and compaction removes one.
    private const int SegmentBytes = 200;

    private readonly SimulatedFileSystem _files = new();
    private readonly RaftNodeOptions _options;

    // Of what was cut short by the last crash: the steps that may have come about, in order.
    private readonly List<Action> _open = [];
    private RecoveredState? _state;
    private GroupCommit? _group;

    public SimulatedDisk(ulong nodeId, RaftMembership membership, EdgeMutant mutant)
    {
        Snapshot = new RaftSnapshot(0, 0, membership, default);
        Log = new LogMirror(0, 0, membership);
        KeepsTails = mutant == EdgeMutant.TailKept;
        _files.IgnoresFlush = mutant == EdgeMutant.FileNotSynced;
        _files.IgnoresSyncFolder = mutant == EdgeMutant.FolderNotSynced;
        _options = new RaftNodeOptions
        {
            Directory = Path.GetFullPath("/raft"),
            NodeId = nodeId,
            Voters = membership.Voters,
            Bootstrap = membership.Voters.Count > 0,
            Join = membership.Voters.Count == 0,
            SegmentBytes = SegmentBytes,
            Files = _files,
        };
    }

    public HardState HardState { get; private set; }

    public RaftSnapshot Snapshot { get; private set; }

    public LogMirror Log { get; }

    private bool KeepsTails { get; }

    public bool Has(ulong index, ulong chain) => Log.Has(index, chain);

    /// <summary>Reads the files after a start, which may be cut short too.</summary>
    public void Recover(Random random)
    {
        try
        {
            while (random.Next(20) == 0 && !_files.Try(() => _state = NodeFolder.Recover(_options), random.Next(10)))
            {
                _files.Crash(random);
            }

            _state = NodeFolder.Recover(_options);
        }
        catch (Exception exception) when (exception is RaftException or IOException)
        {
            throw new SimulationFailure("recovery", $"node {_options.NodeId}: {exception.Message}");
        }

        _group = new GroupCommit(_state.Log, _state.Snapshots);
        for (int i = 0; !Holds(_state); i++)
        {
            if (i == _open.Count)
            {
                throw new SimulationFailure("recovery", $"node {_options.NodeId} comes back with {Describe(_state.Snapshot.Index, _state.Contents.HardState, _state.Contents.Entries)} instead of {Describe(Snapshot.Index, HardState, Log.Entries())}");
            }

            _open[i]();
        }

        _open.Clear();
    }

    /// <summary>Writes some writes as one batch, and waits for the disk.</summary>
    public void Apply(params IReadOnlyList<SimulatedWrite> writes)
    {
        Write(writes);
        StepsOf(writes).ForEach(step => step());
    }

    /// <summary>The same for a snapshot of this node's own.</summary>
    public void Save(RaftSnapshot snapshot)
    {
        SaveToFiles(snapshot);
        Compact(snapshot);
    }

    /// <summary>The power fails, maybe in the middle of one more write or snapshot.</summary>
    public void Crash(Random random, SimulatedWrite? next, RaftSnapshot? snapshot = null)
    {
        if (next is not null)
        {
            _open.AddRange(StepsOf([next]));
            _files.Try(() => Write([next]), random.Next(12));
        }
        else if (snapshot is not null)
        {
            _open.Add(() => Compact(snapshot));
            _files.Try(() => SaveToFiles(snapshot), random.Next(12));
        }

        _files.Crash(random);
    }

    public static ulong ChainOf(RaftSnapshot snapshot)
    {
        KeyValueMachine machine = new();
        try
        {
            machine.Restore(snapshot.Data.ToArray());
        }
        catch (Exception failure) when (failure is RaftException or EndOfStreamException)
        {
            throw new SimulationFailure("snapshot", $"the snapshot at {snapshot.Index} cannot be read: {failure.Message}");
        }

        return machine.Chain;
    }

    private void Write(IReadOnlyList<SimulatedWrite> writes)
    {
        Queue<WriteJob> jobs = new();
        foreach (SimulatedWrite write in writes)
        {
            WriteJob job = new() { Writes = true, HardState = write.HardState };
            if (write.Snapshot is { } snapshot)
            {
                long half = snapshot.Data.Length / 2;
                WriteJob first = new();
                first.Add(new RaftSnapshotChunk(snapshot.Index, snapshot.Term, snapshot.Membership, 0, snapshot.Data.Slice(0, half), IsLast: false));
                jobs.Enqueue(first);
                job.Add(new RaftSnapshotChunk(snapshot.Index, snapshot.Term, snapshot.Membership, (ulong)half, snapshot.Data.Slice(half), IsLast: true));
            }

            job.Add(write.Entries);
            if (KeepsTails && write.Entries.Length > 0)
            {
                job.Add(Log.Entries().FindAll(old => old.Index > write.Entries[^1].Index));
            }

            jobs.Enqueue(job);
        }

        WriteAll(jobs);
    }

    private void SaveToFiles(RaftSnapshot snapshot)
    {
        _state!.Snapshots.Save(snapshot.Index, snapshot.Term, snapshot.Membership, stream => stream.Write(snapshot.Data.ToArray()));
        WriteAll(new Queue<WriteJob>([new WriteJob { CompactIndex = _state.Snapshots.OldestIndex }]));
    }

    private void WriteAll(Queue<WriteJob> jobs)
    {
        while (jobs.Count > 0)
        {
            _group!.Take(jobs);
            _group.Write();
        }
    }

    private List<Action> StepsOf(IReadOnlyList<SimulatedWrite> writes)
    {
        List<Action> steps = [];
        foreach (SimulatedWrite write in writes)
        {
            if (write.Snapshot is { } snapshot)
            {
                steps.Add(() => Install(snapshot));
            }

            // Together: the state may say that entries of the same write are committed.
            steps.Add(() =>
            {
                HardState = write.HardState;
                Append(write.Entries);
            });
        }

        return steps;
    }

    private void Install(RaftSnapshot snapshot)
    {
        Snapshot = snapshot;
        Log.Reset(snapshot.Index, ChainOf(snapshot), snapshot.Membership);
    }

    private void Append(LogEntry[] entries)
    {
        List<LogEntry> tail = KeepsTails && entries.Length > 0 ? Log.Entries().FindAll(old => old.Index > entries[^1].Index) : [];
        foreach (LogEntry entry in entries.Concat(tail))
        {
            Log.Append(entry);
        }
    }

    private void Compact(RaftSnapshot snapshot)
    {
        Snapshot = snapshot;
        Log.Compact(snapshot.Index);
    }

    private bool Holds(RecoveredState state) =>
        state.Contents.HardState == HardState
        && state.Snapshot.Index == Snapshot.Index && state.Snapshot.Term == Snapshot.Term && state.Snapshot.Membership.Equals(Snapshot.Membership)
        && StateIn(state).AsSpan().SequenceEqual(Snapshot.Data.ToArray())
        && state.Contents.Entries.Select(Identity).SequenceEqual(Log.Entries().Select(Identity));

    private static byte[] StateIn(RecoveredState state)
    {
        using SnapshotReader reader = state.Snapshots.Open(state.Snapshot.Index);
        byte[] bytes = new byte[state.Snapshot.LengthBytes];
        reader.ReadExactly(bytes);
        return bytes;
    }

    private static (ulong, ulong, EntryType, string) Identity(LogEntry entry) =>
        (entry.Term, entry.Index, entry.Type, Convert.ToHexString(entry.Data.Span));

    private static string Describe(ulong snapshotIndex, HardState hardState, IReadOnlyList<LogEntry> entries) =>
        $"{hardState}, a snapshot of entry {snapshotIndex} and {string.Join(' ', entries.Select(entry => $"{entry.Term}/{entry.Index}"))}";
}
