using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace SwarmNet.Raft;

/// <summary>
/// A node's core and the parts around it, and the order in which they work in a turn. Methods are for who has the turn, and wait for nothing but in
/// <see cref="Stop"/>; properties are for any thread.
/// </summary>
internal sealed class NodeState
{
    private readonly RaftCore _core;
    private readonly ILogger _logger;
    private readonly long _maxPendingBytes;
    private readonly bool _isEager;
    private readonly ApplyThread _apply;
    private readonly SnapshotSender _sender;
    private readonly Outbox _outbox;
    private readonly LogWriter _log;
    private readonly Proposals _proposals;
    private readonly Reads _reads;
    private readonly MembershipChanges _changes;
    private readonly LeadershipTransfers _transfers;
    private readonly KeyChanges _keys;
    private readonly TaskCompletionSource _recovered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ulong _recoveredIndex;
    private readonly PublishedStatus _status;
    private volatile bool _isIdle;
    private volatile bool _isWriting;

    /// <summary><paramref name="wake"/> asks for a turn, <paramref name="work"/> takes one.</summary>
    public NodeState(RaftNodeOptions options, IStateMachine machine, RecoveredState recovered, Action<RaftStatus> statusChanged, Action wake, Action work)
    {
        _core = new RaftCore(new RaftCoreOptions
        {
            NodeId = options.NodeId,
            Membership = recovered.Snapshot.Membership,
            Seed = options.Seed ?? Random.Shared.Next(),
            HardState = recovered.Contents.HardState,
            Entries = recovered.Contents.Entries,
            SnapshotIndex = recovered.Snapshot.Index,
            SnapshotTerm = recovered.Snapshot.Term,
            ElectionTicks = options.ElectionTicks,
            EagerCommit = options.EagerCommit,
            PacesCatchUp = true,
        });
        _logger = options.Logger ?? NullLogger.Instance;
        if (options.SnapshotEntries < 0)
        {
            NodeLog.NoSnapshots(_logger, options.NodeId, "SnapshotEntries is negative, which means never. Remove it for the default.");
        }

        _maxPendingBytes = options.MaxPendingBytes;
        _isEager = options.EagerCommit;
        Disk = new DiskThread(recovered.Log, recovered.Snapshots, options.NodeId, wake, work);
        _apply = new ApplyThread(machine, recovered.Snapshot.Index, options.NodeId, statusChanged, wake);
        _sender = new SnapshotSender(recovered.Snapshots, options, _logger, wake) { RenewIfStale = () => Snapshots!.RenewIfStale() };
        _outbox = new Outbox(_core, options.Transport, _sender);
        _log = new LogWriter(Disk, _outbox, options.NodeId, _logger);
        _proposals = new Proposals(_core, Disk);
        _reads = new Reads(_core, _apply, options.ElectionTicks);
        _changes = new MembershipChanges(_core, Disk);
        _transfers = new LeadershipTransfers(_core, Disk, options.ElectionTicks);
        _keys = new KeyChanges(recovered.Transforms, _log);
        Snapshots = new SnapshotTaker(_core, recovered, _apply, _log, _sender, options, _logger, wake);
        _status = new PublishedStatus(CurrentStatus());

        // A leader's blank entry is the first one after what was recovered.
        _recoveredIndex = _core.IsSoleVoter ? _core.LastIndex + 1 : _core.CommitIndex;
        if (_core.IsSoleVoter)
        {
            _core.Campaign();
        }
    }

    public DiskThread Disk { get; }

    public SnapshotTaker Snapshots { get; }

    /// <summary>As of the last turn.</summary>
    public RaftStatus Status => _status.Current;

    public bool IsLeader => _status.Coarse.Role == RaftRole.Leader;

    /// <summary>Whether the last turn left no write, proposal or read on its way.</summary>
    public bool IsIdle => _isIdle;

    /// <summary>Whether the last turn left the disk at work: its end brings another turn.</summary>
    public bool IsWriting => _isWriting;

    /// <summary>For who has the turn: the node leads a cluster of one and has no work, so time changes nothing.</summary>
    public bool IsIdleAlone => _isIdle && _core.Role == RaftRole.Leader && _core.IsSoleVoter && _core.Membership.LearnerSpan.IsEmpty
        && _apply.AppliedIndex == _apply.HandedIndex;

    public string? DiskProblem => Disk.Full?.Message;

    /// <summary>Ends when what the folder held is applied, as far as it is known to be committed.</summary>
    public Task Recovered => _recovered.Task;

    public void Start()
    {
        Disk.Start();
        _apply.Start();
    }

    /// <summary>One turn; who has taken it lets the disk know of its jobs afterwards. A throw is the node's end.</summary>
    /// <returns>The bytes of commands that wait for the disk and for the state machine.</returns>
    public long Turn(List<NodeInput> inputs, int ticks, bool isDeaf)
    {
        // What a follower gathers for its state machine goes there with the next heartbeat or tick.
        bool mayGather = !_isEager && ticks == 0;
        foreach (ref readonly NodeInput input in CollectionsMarshal.AsSpan(inputs))
        {
            mayGather &= input.Message.Type != RaftMessageType.Heartbeat;
            Take(input);
        }

        inputs.Clear();
        _reads.AskForNew();
        for (int i = 0; i < ticks; i++)
        {
            _core.Tick(isDeaf);
            _reads.Tick();
            _transfers.Tick();
            _sender.Tick();
        }

        TakeWritten();
        DoWhatIsReady();
        PublishStatus();
        _isWriting = !_log.IsIdle && Disk.Full is null;
        _isIdle = _log.IsIdle && _proposals.IsIdle && _reads.IsIdle;
        long heldBytes = Disk.WaitingBytes + _apply.WaitingBytes;
        _apply.IsWatched = !Recovered.IsCompleted || heldBytes >= _maxPendingBytes / 2;
        _apply.Flush(mayGather && _core.Role == RaftRole.Follower);
        if (_apply.AppliedIndex >= _recoveredIndex)
        {
            _recovered.TrySetResult();
        }

        return heldBytes;
    }

    /// <summary>Ends the threads, and tells all who wait.</summary>
    public void Stop(RaftProposalLostException lost)
    {
        Disk.Stop();
        _sender.Stop();
        _apply.Stop(lost);
        Snapshots.Stop(lost);
        _status.Set(Status with { Role = RaftRole.Follower, LeaderId = 0 });
        _proposals.Fail(lost);
        _reads.Fail(lost);
        _keys.Fail(lost);
        _changes.Fail(lost);
        _transfers.Fail(lost);
        _ = lost.InnerException is { } fault ? _recovered.TrySetException(fault) : _recovered.TrySetCanceled();
    }

    private void Take(in NodeInput input)
    {
        TaskCompletionSource<ulong> completion = (input.Completion as TaskCompletionSource<ulong>)!;
        switch (input.Kind)
        {
            case NodeInputKind.Message when input.Message.Type == RaftMessageType.InstallSnapshot:
                // A Ready holds one piece, and the next may have come with this one.
                _core.Step(input.Message);
                TakeReady();
                break;
            case NodeInputKind.Message:
                _core.Step(input.Message);
                break;
            case NodeInputKind.Proposal:
                _proposals.Propose(input.Command, input.Term, input.Completion!);
                break;
            case NodeInputKind.Read:
                _reads.Add(completion);
                break;
            case NodeInputKind.MembershipChange:
                _changes.Propose(input.Changes!, completion);
                break;
            case NodeInputKind.Transfer:
                _transfers.Begin(input.NodeId, completion);
                break;
            case NodeInputKind.PeerUnreachable:
                _core.PeerUnreachable(input.NodeId);
                break;
            case NodeInputKind.Snapshot:
                Snapshots.Ask(input.Index, completion);
                break;
            case NodeInputKind.DataKey:
                _keys.Add(input.Command.Span, completion);
                break;
            case NodeInputKind.OlderKeys:
                _keys.Ask(KeyWork.Rotate, completion);
                break;
            case NodeInputKind.DropOlderKeys:
                _keys.Ask(KeyWork.DropOlder, completion);
                break;
            case NodeInputKind.Progress:
                List<RaftPeerProgress> progress = [];
                _core.CopyProgress(progress);
                ((TaskCompletionSource<IReadOnlyList<RaftPeerProgress>>)input.Completion!).TrySetResult(progress);
                break;
        }
    }

    private void TakeWritten()
    {
        if ((Disk.Fault ?? _apply.Fault) is { } fault)
        {
            throw fault;
        }

        _log.TellOfFullDisk();
        if (Disk.Full is not null)
        {
            _sender.CloseFiles();
        }

        while (Disk.TryTakeDone(out WriteJob? job))
        {
            if (job.Installed is { } snapshot)
            {
                _apply.Add(new ApplyJob(ApplyJobKind.Restore, snapshot));
                Snapshots.Installed(snapshot.Header);
                NodeLog.Received(_logger, _core.NodeId, snapshot.Header.Index);
                _reads.Serve();
            }

            if (job.KeyWork == KeyWork.DropOlder)
            {
                _sender.CloseFiles();
            }

            _core.Persisted(job.WriteId);
            _keys.TakeAnswer(job);
            _log.Finish(job);
        }

        Snapshots.TakeSaved();
    }

    private void DoWhatIsReady()
    {
        TakeReady();
        _proposals.Settle();
        _changes.Settle();
        _transfers.Settle();
        Snapshots.TakeWhenDue();
    }

    // The order is RaftReady's contract.
    private void TakeReady()
    {
        _outbox.SendPieces();
        while (_core.TryGetReady(out RaftReady? ready))
        {
            _outbox.Send(ready.ImmediateMessages);
            _log.Write(ready);
            HandOver(ready.CommittedEntries);
            _reads.Take(ready.Reads);
            _core.AdvanceWriting();
            _outbox.SendPieces();
        }
    }

    private void HandOver(IReadOnlyList<LogEntry> entries)
    {
        for (int i = 0; i < entries.Count; i++)
        {
            LogEntry entry = entries[i];
            if (entry.Type is not (EntryType.Command or EntryType.Noop or EntryType.Membership))
            {
                throw new RaftException($"Entry {entry.Index} has the unknown type {(byte)entry.Type}; run the program version that wrote it.");
            }

            _apply.Add(new ApplyJob(ApplyJobKind.Entry, _proposals.TakeProposer(entry), entry));
            Snapshots.Schedule.Count(entry);
        }
    }

    private void PublishStatus()
    {
        RaftStatus old = _status.Coarse;
        if (old.Term == _core.Term && old.LeaderId == _core.LeaderId && old.Role == _core.Role
            && ReferenceEquals(old.Membership, _core.Membership))
        {
            _status.Advance(_core.CommitIndex, _apply.AppliedIndex);
            return;
        }

        RaftStatus status = CurrentStatus();
        _status.Set(status);
        if (status.Term != old.Term || status.LeaderId != old.LeaderId || status.Role != old.Role)
        {
            NodeLog.Role(_logger, status.NodeId, status.Role, status.Term, status.LeaderId);
        }
        else if (status.Membership.Equals(old.Membership))
        {
            return;
        }

        _apply.Add(new ApplyJob(ApplyJobKind.Status, status));
    }

    private RaftStatus CurrentStatus() => new(
        _core.NodeId, _core.Term, _core.LeaderId, _core.Role, _core.CommitIndex, _apply.AppliedIndex, _core.Membership);
}
