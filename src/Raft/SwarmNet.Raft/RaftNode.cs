namespace SwarmNet.Raft;

/// <summary>
/// A running member of a Raft cluster, for a program that brings ids, transport and changes of the membership itself; <see cref="RaftCluster"/> does
/// without. It owns the folder, the clock, and three threads: one decides and sends, one writes, and one runs the state machine. The first waits for
/// neither, so a slow disk or a slow command costs no leadership. All members may be called from any thread; who finds the node idle decides and
/// sends on the calling thread. A failed disk, a broken invariant or a throw of the state machine stops the node for good (<see cref="Completion"/> faults): reopen
/// it to recover. A full disk does not: see <see cref="RaftDiskFullException"/>.
/// </summary>
public sealed class RaftNode : IAsyncDisposable
{
    private const int InputCapacity = 4096;

    private readonly RaftNodeOptions _options;
    private readonly SnapshotStore _snapshots;
    private readonly NodeInbox _inbox;
    private readonly NodeState _state;
    private readonly NodeDriver _driver;

    private RaftNode(RaftNodeOptions options, IStateMachine machine, NodeFolder folder)
    {
        _options = options;
        _snapshots = folder.State.Snapshots;
        _inbox = new NodeInbox(InputCapacity, options.MaxPendingBytes);
        _state = new NodeState(options, machine, folder.State, status => StatusChanged?.Invoke(status), _inbox.WakeUp, Work);
        _driver = new NodeDriver(options, _inbox, _state, folder);
    }

    /// <summary>The state after the last round of work.</summary>
    public RaftStatus Status => _state.Status;

    /// <summary>
    /// A snapshot is taken after this many entries; 0 = only on request. At first <see cref="RaftOptions.SnapshotEntries"/> applies. A
    /// value that is set here counts at once, whatever the size of the state.
    /// </summary>
    public int SnapshotEntries
    {
        get => _state.Snapshots.Schedule.Entries;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            _state.Snapshots.Schedule.Entries = value;
            _inbox.WakeUp();
        }
    }

    /// <summary>How many snapshots stay beside the newest, see <see cref="RaftOptions.OldSnapshots"/>. A change counts from the next snapshot on.</summary>
    public int OldSnapshots
    {
        get => _snapshots.OldSnapshots;
        set => _snapshots.OldSnapshots = value;
    }

    /// <summary>
    /// While the disk is full: the sentence that says so; null otherwise. Such a node follows nothing new: at a follower, a read is confirmed by
    /// the leader and yet waits for entries that cannot be written here.
    /// </summary>
    public string? DiskProblem => _state.DiskProblem;

    /// <summary>How long the disk has been busy with the log's current write; zero while there is none.</summary>
    public TimeSpan WritingFor => _state.Disk.WritingFor;

    /// <summary>Ends when the node is disposed; faults when it had to stop.</summary>
    public Task Completion => _driver.Completion;

    /// <summary>Whether all inputs, ticks and writes so far have been handled.</summary>
    internal bool IsDrained => _inbox.IsDrained && _state.IsIdle;

    /// <summary>
    /// Raised when term, leader, role or membership change, on the thread that runs the state machine: never while a command is applied. Do not
    /// wait for the node there.
    /// </summary>
    public event Action<RaftStatus>? StatusChanged;

    /// <summary>
    /// Recovers log and snapshot from the folder, replays them into <paramref name="machine"/>, and starts. A single voter is the leader, with
    /// every acknowledged command applied, when this returns; a member of a larger cluster has applied what it knew to be committed.
    /// </summary>
    /// <exception cref="RaftDamagedException">The folder has lost something; the message says where and what to do.</exception>
    /// <exception cref="RaftDataKeyException">A file needs a key that was not given.</exception>
    /// <exception cref="RaftStorageException">The folder cannot be used for another reason; the message says why and what to do.</exception>
    public static async Task<RaftNode> OpenAsync(RaftNodeOptions options, IStateMachine machine, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(machine);
        ArgumentOutOfRangeException.ThrowIfZero(options.NodeId);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.MaxPendingBytes);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(options.SnapshotBytes);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.TickInterval, TimeSpan.Zero);
        if (options.DataKeys.Any(static key => key.Length != AesGcmTransform.KeyBytes))
        {
            throw new ArgumentException($"A data key has {AesGcmTransform.KeyBytes} bytes.", nameof(options));
        }

        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.MaxCommandBytes, RecordHeader.MaxLengthBytes / 2);
        RaftNode node = Create(options, machine);
        node._driver.Start();
        try
        {
            await node._state.Recovered.WaitAsync(cancellationToken).ConfigureAwait(false);
            return node;
        }
        catch
        {
            await node.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>
    /// Appends a command and waits until it is committed and applied on this node. Concurrent proposals share a write to disk. A full queue
    /// makes the caller wait, and so does a disk or a state machine that is behind (<see cref="RaftOptions.MaxPendingBytes"/>). The bytes
    /// are copied. Cancelling only stops the waiting; the command may still be committed.
    /// </summary>
    /// <returns>The command's index in the log.</returns>
    /// <exception cref="RaftNotLeaderException">This node does not lead; nothing was appended.</exception>
    /// <exception cref="RaftBusyException">The leader takes nothing at the moment; nothing was appended.</exception>
    /// <exception cref="RaftDiskFullException">This node's disk is full; nothing was appended.</exception>
    /// <exception cref="RaftStoppedException">The node had stopped; nothing was appended.</exception>
    /// <exception cref="RaftProposalLostException">Leadership or the node ended on the way; the outcome is unknown.</exception>
    public ValueTask<ulong> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) =>
        ProposeAsync(command, 0, cancellationToken);

    /// <summary>
    /// As the other, but appended only while this node leads in <paramref name="term"/>. For a command that was made from the state machine's
    /// state: a leader that lost its place and got it back may have applied other commands in between. 0 = in any term.
    /// </summary>
    /// <inheritdoc cref="ProposeAsync(ReadOnlyMemory{byte}, CancellationToken)"/>
    public ValueTask<ulong> ProposeAsync(ReadOnlyMemory<byte> command, ulong term, CancellationToken cancellationToken = default) =>
        ProposeOwnedAsync(command.ToArray(), term, cancellationToken);

    /// <summary>
    /// Proposes bytes that never change again. The log keeps them in memory, and sends them to slow followers much later.
    /// </summary>
    internal ValueTask<ulong> ProposeOwnedAsync(ReadOnlyMemory<byte> command, ulong term, CancellationToken cancellationToken)
    {
        if (command.Length > _options.MaxCommandBytes)
        {
            throw new ArgumentException(
                $"The command has {command.Length} bytes, more than the limit of {_options.MaxCommandBytes}; split it.", nameof(command));
        }

        return AskAsync<ulong>(new NodeInput(NodeInputKind.Proposal, Command: command, Term: term), cancellationToken);
    }

    /// <summary>
    /// Waits until this node, the leader or not, has applied everything that was committed anywhere when the call was made: a read of the state
    /// machine after it is linearizable. No log entry is written; a majority confirms it. Concurrent calls share the messages.
    /// </summary>
    /// <returns>The index that was waited for.</returns>
    /// <exception cref="RaftUnavailableException">No leader with a majority answered within four election timeouts.</exception>
    /// <exception cref="RaftProposalLostException">The node was stopped.</exception>
    public ValueTask<ulong> ReadIndexAsync(CancellationToken cancellationToken = default) =>
        AskAsync<ulong>(new NodeInput(NodeInputKind.Read), cancellationToken);

    /// <summary>
    /// Changes the membership, at the leader: all changes at once, by joint consensus when voters change. Waits until the new membership is
    /// committed and no older one counts any more. Add a node as a learner first and make it a voter when <see cref="GetProgressAsync"/> shows
    /// that it has caught up: a voter that is far behind, or not there, may be what a majority waits for.
    /// </summary>
    /// <returns>The index of the entry with the final membership.</returns>
    /// <exception cref="RaftMembershipException">The changes make no sense; nothing was changed.</exception>
    /// <exception cref="RaftNotLeaderException">This node does not lead; nothing was changed.</exception>
    /// <exception cref="RaftBusyException">Another change, or a transfer of the leadership, is under way; nothing was changed.</exception>
    /// <exception cref="RaftProposalLostException">Leadership or the node ended on the way; the outcome is unknown.</exception>
    public ValueTask<ulong> ChangeMembershipAsync(IEnumerable<MembershipChange> changes, CancellationToken cancellationToken = default) =>
        AskAsync<ulong>(new NodeInput(NodeInputKind.MembershipChange, Changes: [.. changes]), cancellationToken);

    /// <summary>Hands the leadership to another voter, and waits until this node leads no more. Proposals are refused meanwhile.</summary>
    /// <exception cref="RaftMembershipException">The other is no voter, or this node itself.</exception>
    /// <exception cref="RaftNotLeaderException">This node does not lead.</exception>
    /// <exception cref="RaftUnavailableException">The other did not take over within an election timeout; this node still leads.</exception>
    public async ValueTask TransferLeadershipAsync(ulong nodeId, CancellationToken cancellationToken = default) =>
        await AskAsync<ulong>(new NodeInput(NodeInputKind.Transfer, NodeId: nodeId), cancellationToken).ConfigureAwait(false);

    /// <summary>What this node, if it leads, knows of each member, itself too; empty elsewhere.</summary>
    public ValueTask<IReadOnlyList<RaftPeerProgress>> GetProgressAsync(CancellationToken cancellationToken = default) =>
        AskAsync<IReadOnlyList<RaftPeerProgress>>(new NodeInput(NodeInputKind.Progress), cancellationToken);

    /// <summary>
    /// Takes a snapshot of the state now, unless the newest one has it all, and waits until it is on disk. Calls at the same time share one.
    /// </summary>
    /// <returns>The last entry in the newest snapshot: at least what was applied here when the call was made.</returns>
    /// <exception cref="RaftDiskFullException">There was no space for it.</exception>
    /// <exception cref="RaftProposalLostException">The node was stopped.</exception>
    public ValueTask<ulong> TakeSnapshotAsync(CancellationToken cancellationToken = default) =>
        AskAsync<ulong>(new NodeInput(NodeInputKind.Snapshot), cancellationToken);

    /// <summary>
    /// Encrypts with <paramref name="key"/> (32 bytes) from now on: when it returns, the log goes on in a file of that key, and so does every
    /// snapshot that begins later. Keep the key where the next start finds it <em>before</em> the call: a crash at any point leaves a folder that
    /// opens with this key first and the older ones after it. The older ones are needed until <see cref="DropOlderDataKeysAsync"/> returns.
    /// </summary>
    /// <exception cref="RaftDiskFullException">There was no space for a new file; the log goes on with the key before, call it again.</exception>
    /// <exception cref="RaftProposalLostException">The node was stopped; whether the key is in use is unknown.</exception>
    public async ValueTask AddDataKeyAsync(ReadOnlyMemory<byte> key, CancellationToken cancellationToken = default)
    {
        if (key.Length != AesGcmTransform.KeyBytes)
        {
            throw new ArgumentException($"A data key has {AesGcmTransform.KeyBytes} bytes, not {key.Length}.", nameof(key));
        }

        await AskAsync<ulong>(new NodeInput(NodeInputKind.DataKey, Command: key), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces every file that is not written with the newest key (by a snapshot, once the entries in those files are applied here) and forgets the
    /// older keys: when it returns, the folder opens with the newest key alone. Nothing is lost when it is cut short by a crash or cancelled: call it again,
    /// also after a start with several keys. Waits as long as the cluster has no majority to commit what an older file holds.
    /// </summary>
    /// <exception cref="RaftDiskFullException">There was no space for the snapshot; the older keys are still needed.</exception>
    /// <exception cref="RaftProposalLostException">The node was stopped; the older keys may still be needed.</exception>
    public async ValueTask DropOlderDataKeysAsync(CancellationToken cancellationToken = default)
    {
        do
        {
            ulong index = await AskAsync<ulong>(new NodeInput(NodeInputKind.OlderKeys), cancellationToken).ConfigureAwait(false);
            if (index > 0)
            {
                await AskAsync<ulong>(new NodeInput(NodeInputKind.Snapshot, Index: index), cancellationToken).ConfigureAwait(false);
            }
        }
        while (await AskAsync<ulong>(new NodeInput(NodeInputKind.DropOlderKeys), cancellationToken).ConfigureAwait(false) == 0);
    }

    /// <summary>
    /// Hands over a message from another node; false when the node is stopped or too busy (the sender's next message will do). The bytes of its
    /// entries and of its snapshot are kept: they must not change.
    /// </summary>
    public bool TryReceive(in RaftMessage message) => _inbox.TryAdd(new NodeInput(NodeInputKind.Message, message));

    /// <summary>Like <see cref="TryReceive"/>, but waits while the node is busy, and drops the message when it is stopped.</summary>
    public async ValueTask ReceiveAsync(RaftMessage message, CancellationToken cancellationToken = default) =>
        await _inbox.AddAsync(new NodeInput(NodeInputKind.Message, message), cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// A hint of the transport: the connection to a node broke, and a new one is refused. When it is the leader, an election begins within a few
    /// ticks instead of a timeout. A wrong hint does no harm.
    /// </summary>
    public void PeerUnreachable(ulong nodeId) => _inbox.TryAdd(new NodeInput(NodeInputKind.PeerUnreachable, NodeId: nodeId));

    /// <summary>Stops the node and closes its files. Proposals on their way fail with <see cref="RaftProposalLostException"/>.</summary>
    public async ValueTask DisposeAsync()
    {
        _inbox.Close();
        await Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Proposes without allocating. False, and nothing is done, when this node does not lead or its queue is full.</summary>
    internal bool TryPropose(ReadOnlyMemory<byte> command, IProposer proposer)
    {
        NodeInput input = new(NodeInputKind.Proposal, Command: command, Completion: proposer);
        return _state.IsLeader && (TrySubmit(input) || _inbox.TryAdd(input));
    }

    /// <summary>Stops the node, and makes <see cref="Completion"/> fault.</summary>
    internal void Fail(Exception fault) => _driver.Fail(fault);

    /// <summary>For a call that comes after the node has stopped.</summary>
    internal RaftStoppedException Stopped() => _driver.Fault is RaftRemovedException removed
        ? new RaftRemovedException(removed.Message)
        : new RaftStoppedException($"Raft node {_options.NodeId:x} is stopped; nothing was done. {_driver.Fault?.Message}".TrimEnd());

    /// <summary>As <see cref="TryReceive"/>, but wakes nobody: the caller calls <see cref="Work"/> when it has queued all that has come.</summary>
    internal bool TryQueue(in RaftMessage message) => _inbox.TryAdd(new NodeInput(NodeInputKind.Message, message), wake: false);

    /// <summary>Takes the node's turn on this thread, unless another one has it. Waits for nothing.</summary>
    internal void Work() => _driver.Work(mayWrite: false);

    /// <summary>As <see cref="Work"/>, for a thread that may wait for the disk: if that is idle, it writes the entries too, and answers.</summary>
    internal void WorkAndWrite() => _driver.WorkAndWrite();

    private static RaftNode Create(RaftNodeOptions options, IStateMachine machine)
    {
        NodeFolder folder = NodeFolder.Open(options);
        try
        {
            if (folder.State.Snapshot.Index is > 0 and ulong index)
            {
                using SnapshotReader snapshot = folder.State.Snapshots.Open(index);
                SnapshotRestore.Run(machine, index, snapshot);
            }

            return new RaftNode(options, machine, folder);
        }
        catch
        {
            folder.Dispose();
            throw;
        }
    }

    private async ValueTask<T> AskAsync<T>(NodeInput input, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        TaskCompletionSource<T> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        input = input with { Completion = completion };
        if (!TrySubmit(input) && !await _inbox.AddAsync(input, cancellationToken).ConfigureAwait(false))
        {
            throw Stopped();
        }

        return await completion.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    // False when the node is busy: its own thread then takes all that has come meanwhile, and they share messages and writes.
    private bool TrySubmit(in NodeInput input)
    {
        if (_state.IsIdle && _inbox.TryAdd(input, wake: false))
        {
            Work();
            return true;
        }

        if (input.Kind != NodeInputKind.Proposal || !_state.IsWriting || !_inbox.TryAdd(input, wake: false))
        {
            return false;
        }

        // It could not be written before the write under way has ended, and that brings a turn; unless it has ended just now.
        if (!_state.IsWriting)
        {
            _inbox.WakeUp();
        }

        return true;
    }
}
