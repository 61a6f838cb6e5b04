using System.Text;

namespace SwarmNet.Raft;

/// <summary>
/// A cluster as one of its members has it; made by <see cref="RaftCluster.StartAsync"/>. Everything may be asked of any member, from any thread: what
/// the leader must do is passed on to it.
/// </summary>
/// <typeparam name="TResult">What the state machine returns for a command.</typeparam>
public sealed class RaftCluster<TResult> : IAsyncDisposable
{
    private readonly RaftClusterOptions _options;
    private readonly ClusterMember _member;
    private readonly ClusterMachine<TResult> _machine;
    private readonly ClusterProposals<TResult> _proposals;
    private ulong _leaderId;

    internal RaftCluster(RaftClusterOptions options, ClusterMember member, ClusterMachine<TResult> machine)
    {
        (_options, _member, _machine) = (options, member, machine);
        _proposals = new ClusterProposals<TResult>(options.Address, member, machine);
        _leaderId = Status.LeaderId;
        member.Node.StatusChanged += OnStatusChanged;
    }

    /// <summary>
    /// Raised with the new <see cref="Leader"/>, or null when there is none, on the thread that runs the state machine. Do not wait for the
    /// cluster there. An exception from a handler stops the member.
    /// </summary>
    public event Action<string?>? LeaderChanged;

    /// <summary>Whether this member believes that it leads. Another may have taken over already: this is no lock.</summary>
    public bool IsLeader => Status.Role == RaftRole.Leader;

    /// <summary>This member's address.</summary>
    public string Address => _options.Address;

    /// <summary>
    /// The random ID that the cluster got when it was founded or forced. It is 0 in a cluster that an earlier release has founded, and at a
    /// member that has only known leaders of earlier releases.
    /// </summary>
    public ulong ClusterId => _member.ClusterId;

    /// <summary>The leader's address; null = none is known.</summary>
    public string? Leader => _machine.Book.Find(Status.LeaderId);

    /// <summary>The members as this one knows them, by address.</summary>
    public IReadOnlyList<RaftClusterMember> Members
    {
        get
        {
            RaftMembership membership = Status.Membership;
            return [.. membership.Voters.Union(membership.Outgoing).Union(membership.Learners)
                .Select(id => new RaftClusterMember(_machine.Book.Find(id) ?? "", id, membership.IsVoter(id)))
                .OrderBy(static member => member.Address, StringComparer.Ordinal)];
        }
    }

    /// <inheritdoc cref="RaftNode.Status"/>
    public RaftStatus Status => _member.Node.Status;

    /// <inheritdoc cref="RaftNode.DiskProblem"/>
    public string? DiskProblem => _member.Node.DiskProblem;

    /// <summary>
    /// Ends when the member is disposed. Faults when it had to stop: for a failed disk, a throw of the state machine, or with
    /// <see cref="RaftRemovedException"/> when the cluster has removed it.
    /// </summary>
    public Task Completion => _member.Node.Completion;

    internal bool IsOfDictionary { get; set; }

    /// <summary>
    /// Appends a command, waits until it is on the disks of a majority and applied here, and returns what <see cref="IStateMachine{TResult}.Apply"/>
    /// returned here. It is applied at most once. The bytes are copied. Cancelling only stops the waiting; the command may still be committed.
    /// </summary>
    /// <exception cref="RaftUnavailableException">No leader took it within four election timeouts; nothing was appended.</exception>
    /// <exception cref="RaftDiskFullException">The leader's disk is full; nothing was appended.</exception>
    /// <exception cref="RaftStoppedException">This member had stopped or was removed; nothing was appended.</exception>
    /// <exception cref="RaftProposalLostException">The leader or this member went on the way; it may have been applied.</exception>
    public ValueTask<TResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default) => IsOfDictionary
        ? throw new InvalidOperationException("A foreign command would stop every member of a dictionary; use the dictionary's methods.")
        : AppendAsync(command, cancellationToken);

    /// <summary>
    /// Runs a job each time that this member becomes the leader, and cancels it when the member learns that it no longer is.
    /// <b>Two runs may overlap,</b> because a paused or cut-off leader learns that late. So each run gets a fencing number, which is
    /// higher than that of every earlier leader. Have what the job writes to refuse a number below the highest that it has seen.
    /// </summary>
    /// <param name="job">
    /// Gets the fencing number. Once it has returned, it runs again only for a new leadership. It is repeated after a
    /// <see cref="RaftException"/> that can pass, and any other exception faults the result.
    /// </param>
    /// <param name="cancellationToken">Cancels the job, and ends this call without an exception.</param>
    /// <returns>Ends after the job's last run: at the cancellation, or as <see cref="Completion"/> does.</returns>
    public Task RunOnLeaderAsync(Func<ulong, CancellationToken, Task> job, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(job);
        return new LeaderJob(_member.Node, _options, job).RunAsync(cancellationToken);
    }

    internal RaftStoppedException Stopped() => _member.Node.Stopped();

    internal ValueTask<TResult> AppendAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken)
    {
        int most = _options.MaxCommandBytes - ClusterEntry.CommandHeaderBytes;
        if (command.Length > most)
        {
            return ValueTask.FromException<TResult>(
                new ArgumentException($"The command has {command.Length} bytes, more than the limit of {most}; split it.", nameof(command)));
        }

        return cancellationToken.IsCancellationRequested
            ? ValueTask.FromCanceled<TResult>(cancellationToken)
            : _proposals.ProposeAsync(command.Span, cancellationToken);
    }

    /// <inheritdoc cref="RaftNode.ReadIndexAsync"/>
    public ValueTask<ulong> ReadIndexAsync(CancellationToken cancellationToken = default) => _member.Node.ReadIndexAsync(cancellationToken);

    /// <summary>Takes the member at an address out of the cluster, running or not. One that runs stops itself.</summary>
    /// <exception cref="RaftMembershipException">There is no such member, or it is the last; nothing was changed.</exception>
    /// <exception cref="RaftUnavailableException">No leader took it within four election timeouts; nothing was changed.</exception>
    /// <exception cref="RaftProposalLostException">The leader or this member went on the way; see <see cref="Members"/>.</exception>
    public async ValueTask RemoveAsync(string address, CancellationToken cancellationToken = default)
    {
        _ = MemberAddress.Parse(address);
        await _member.Leader.AskAsync(CallKind.Remove, Encoding.UTF8.GetBytes(address), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Hands the leadership to another voter, and waits until this member knows the new leader. Writes wait meanwhile.</summary>
    /// <param name="address">The next leader; null = any other voter, preferably an up-to-date one.</param>
    /// <param name="cancellationToken">Only stops the waiting.</param>
    /// <exception cref="RaftMembershipException">There is no such voter; nothing was changed.</exception>
    /// <exception cref="RaftUnavailableException">The voter did not take over, or there is no leader.</exception>
    /// <exception cref="RaftProposalLostException">The leader or this member went on the way; see <see cref="Leader"/>.</exception>
    public async ValueTask TransferLeadershipAsync(string? address = null, CancellationToken cancellationToken = default)
    {
        _ = address is null ? null : MemberAddress.Parse(address);
        await _member.Leader.AskAsync(CallKind.Transfer, Encoding.UTF8.GetBytes(address ?? ""), cancellationToken).ConfigureAwait(false);
        await ReadIndexAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="RaftNode.TakeSnapshotAsync"/>
    public ValueTask<ulong> TakeSnapshotAsync(CancellationToken cancellationToken = default) => _member.Node.TakeSnapshotAsync(cancellationToken);

    /// <summary>
    /// Stops this member, which stays one. A leader first hands over to another voter, which takes an election timeout at most. Proposals
    /// that are still on their way fail with <see cref="RaftProposalLostException"/>.
    /// </summary>
    public ValueTask DisposeAsync() => _member.DisposeAsync();

    private void OnStatusChanged(RaftStatus status)
    {
        if (status.LeaderId != _leaderId)
        {
            _leaderId = status.LeaderId;
            LeaderChanged?.Invoke(_machine.Book.Find(status.LeaderId));
        }
    }
}
