using System.Buffers;

namespace SwarmNet.Raft.Tests;

/// <summary>
/// Three cores in virtual time, with a state of real size that is only counted. The third is empty, and behind the scenario's link. The
/// leader takes a snapshot every 10,000 entries, as a manager does.
/// </summary>
internal sealed class CatchUpSimulator
{
    private const long Second = 1_000_000;
    private const long TickMicroseconds = 100_000;
    private const long TurnMicroseconds = 5_000;
    private const int ElectionTicks = 6;
    private const int SnapshotEntries = 10_000;
    private const int LoadCommandBytes = 10_000;
    private const int EntryWireBytes = 13;
    private const ulong Member = 3;

    private static readonly RaftMembership s_voters = new([1, 2, Member]);
    private static readonly byte[] s_bytes = new byte[SnapshotTransfer.MaxPieceBytes];

    private readonly CatchUpScenario _scenario;
    private readonly EventQueue _events = new();
    private readonly RaftCore[] _cores;
    private readonly SimulatedLink _toMember;
    private readonly SimulatedLink _fromMember;
    private ulong _snapshotIndex;
    private long _writes;

    public CatchUpSimulator(CatchUpScenario scenario)
    {
        _scenario = scenario;
        _toMember = new SimulatedLink(_events, scenario.BitsPerSecond);
        _fromMember = new SimulatedLink(_events, scenario.BitsPerSecond);
        _snapshotIndex = scenario.IsStateInLog ? 0ul : 1;
        _cores = [NewCore(1), NewCore(2), NewCore(Member)];
        Leader.MaxRetainedBytes = scenario.HasOldRetention ? 0 : Math.Max(64 << 20, scenario.StateBytes);
    }

    /// <summary>The snapshots of which the member has received a first piece.</summary>
    public HashSet<ulong> SnapshotsBegun { get; } = [];

    /// <summary>The time, relative to what the state and the writes meanwhile need on the link.</summary>
    public double TimeRatio => (double)_events.Now / SimulatedLink.MicrosecondsFor(NeededBytes, _scenario.BitsPerSecond);

    public double BytesRatio => (double)_toMember.Bytes / NeededBytes;

    /// <summary>Whether a heartbeat could have waited in the link's queue for a whole election timeout.</summary>
    public bool HasStarvedHeartbeats => _toMember.LongestWaitMicroseconds >= ElectionTicks * TickMicroseconds;

    private RaftCore Leader => _cores[0];

    private long NeededBytes => _scenario.StateBytes + (_writes * (CatchUpScenario.CommandBytes + EntryWireBytes));

    /// <summary>Returns whether the member has caught up within ten times what the state needs on the link, and ten seconds.</summary>
    public bool Run()
    {
        Leader.Campaign();
        Work(Leader);
        while (Leader.Role != RaftRole.Leader)
        {
            _events.RunOne();
        }

        Array.ForEach(_cores, core => Repeat(TickMicroseconds, core, core.Tick));
        if (_scenario.WritesPerSecond > 0)
        {
            Repeat(Second / _scenario.WritesPerSecond, Leader, Write);
        }

        // Without writes, it must have everything. With them, it may lack those of the last half second.
        ulong slack = (ulong)_scenario.WritesPerSecond / 2;
        ulong loaded = Leader.LastIndex;
        long deadline = (10 * SimulatedLink.MicrosecondsFor(_scenario.StateBytes, _scenario.BitsPerSecond)) + (10 * Second);
        while (_cores[2].CommitIndex < loaded || _cores[2].CommitIndex + slack < Leader.CommitIndex)
        {
            if (_events.Now > deadline)
            {
                return false;
            }

            _events.RunOne();
        }

        return true;
    }

    public override string ToString() => FormattableString.Invariant(
        $"time {TimeRatio:F2}, bytes {BytesRatio:F2}, longest wait {_toMember.LongestWaitMicroseconds / 1000} ms");

    private RaftCore NewCore(ulong id)
    {
        ulong snapshotIndex = id == Member ? 0 : _snapshotIndex;
        int entries = id != Member && _scenario.IsStateInLog ? (int)(_scenario.StateBytes / LoadCommandBytes) : 0;
        return new RaftCore(new RaftCoreOptions
        {
            NodeId = id,
            Membership = s_voters,
            Seed = (int)id,
            ElectionTicks = ElectionTicks,
            HardState = new HardState(1, 0, (ulong)entries),
            SnapshotIndex = snapshotIndex,
            SnapshotTerm = snapshotIndex,
            Entries = [.. Enumerable.Range(1, entries)
                .Select(index => new LogEntry(1, (ulong)index, EntryType.Command, s_bytes.AsMemory(0, LoadCommandBytes)))],
            PacesCatchUp = !_scenario.HasOldSending,
        });
    }

    private void Repeat(long period, RaftCore core, Action input) => _events.After(period, () =>
    {
        input();
        Work(core);
        Repeat(period, core, input);
    });

    private void Write()
    {
        if (Leader.Propose(s_bytes.AsMemory(0, CatchUpScenario.CommandBytes), out _) != ProposeStatus.Accepted)
        {
            throw new SimulationFailure("liveness", $"a write was refused after {_events.Now / 1000} ms");
        }

        _writes++;
        if (Leader.AppliedIndex >= _snapshotIndex + SnapshotEntries)
        {
            _snapshotIndex = Leader.AppliedIndex;
            Leader.SnapshotTaken(_snapshotIndex, SnapshotEntries);
        }
    }

    private void Work(RaftCore core)
    {
        while (core.TryGetReady(out RaftReady? ready))
        {
            if (ready.Snapshot is { Offset: 0 } first)
            {
                SnapshotsBegun.Add(first.Index);
            }

            RaftMessage[] messages =
                [.. ready.ImmediateMessages.Concat(ready.Messages).Select(message => message with { Entries = message.Entries.ToArray() })];
            core.Advance();
            foreach (RaftMessage message in messages)
            {
                Send(message.Type == RaftMessageType.InstallSnapshot ? WithPiece(core, message) : message);
            }
        }
    }

    private RaftMessage WithPiece(RaftCore core, RaftMessage message)
    {
        long rest = _scenario.StateBytes - (long)message.Offset;
        int bytes = (int)Math.Min(_scenario.HasOldSending ? s_bytes.Length : message.PieceBytes, rest);
        ReadOnlySequence<byte> data = new(s_bytes, 0, bytes);
        RaftMessage filled = message with
        {
            Snapshot = new RaftSnapshotChunk(message.LogIndex, message.LogTerm, s_voters, message.Offset, data, IsLast: bytes == rest),
        };
        if (!_scenario.HasOldSending)
        {
            core.SnapshotPieceSent(filled);
        }

        return filled;
    }

    private void Send(RaftMessage message)
    {
        SimulatedLink? link = message.To == Member ? _toMember : message.From == Member ? _fromMember : null;
        if (link is null)
        {
            _events.After(200, () => Receive(message));
            return;
        }

        bool isCut = _events.Now >= _scenario.Outage.From * Second && _events.Now < _scenario.Outage.To * Second;
        if (!isCut && link.Transmit(message) is { } transmission)
        {
            _events.After(transmission + (_scenario.RoundTripMilliseconds * 500), () => Receive(message));
        }
    }

    private void Receive(in RaftMessage message)
    {
        RaftCore core = _cores[message.To - 1];
        core.Step(message);
        if (message.To == Member && _scenario.DropsPieces)
        {
            _events.After(TurnMicroseconds, () => Work(core));
        }
        else
        {
            Work(core);
        }
    }
}
