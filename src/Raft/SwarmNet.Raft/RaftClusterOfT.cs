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

    internal RaftCluster(RaftClusterOptions options, ClusterMember member, ClusterMachine<TResult> machine) =>
        (_options, _member, _machine) = (options, member, machine);

    /// <summary>This member's address.</summary>
    public string Address => _options.Address;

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

    /// <summary>Ends when the member is disposed; faults when it had to stop, for a failed disk or a throw of the state machine.</summary>
    public Task Completion => _member.Node.Completion;

    /// <summary>
    /// Appends a command, waits until it is on the disks of a majority and applied here, and returns what <see cref="IStateMachine{TResult}.Apply"/>
    /// returned here. It is applied at most once. The bytes are copied. Cancelling only stops the waiting; the command may still be committed.
    /// </summary>
    /// <exception cref="RaftUnavailableException">No leader took it within four election timeouts; nothing was appended.</exception>
    /// <exception cref="RaftDiskFullException">The leader's disk is full; nothing was appended.</exception>
    /// <exception cref="RaftProposalLostException">The leader or this member went on the way; it may have been applied.</exception>
    public async ValueTask<TResult> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        int most = _options.MaxCommandBytes - ClusterEntry.CommandHeaderBytes;
        if (command.Length > most)
        {
            throw new ArgumentException($"The command has {command.Length} bytes, more than the limit of {most}; split it.", nameof(command));
        }

        ClusterMachine<TResult>.Ticket ticket = _machine.Expect(command.Span, out byte[] entry);
        try
        {
            await _member.Leader.AskAsync(CallKind.Propose, entry, cancellationToken).ConfigureAwait(false);
            if (!ticket.IsApplied)
            {
                await CatchUpAsync(ticket, cancellationToken).ConfigureAwait(false);
            }

            return ticket.Result;
        }
        finally
        {
            _machine.Forget(ticket);
        }
    }

    /// <inheritdoc cref="RaftNode.ReadIndexAsync"/>
    public ValueTask<ulong> ReadIndexAsync(CancellationToken cancellationToken = default) => _member.Node.ReadIndexAsync(cancellationToken);

    /// <summary>Takes the member at an address out of the cluster, running or not. Stop it then, and remove its folder.</summary>
    /// <exception cref="RaftMembershipException">There is no such member, or it is the last; nothing was changed.</exception>
    /// <exception cref="RaftUnavailableException">No leader took it within four election timeouts; nothing was changed.</exception>
    /// <exception cref="RaftProposalLostException">The leader or this member went on the way; see <see cref="Members"/>.</exception>
    public async ValueTask RemoveAsync(string address, CancellationToken cancellationToken = default)
    {
        _ = MemberAddress.Parse(address);
        await _member.Leader.AskAsync(CallKind.Remove, Encoding.UTF8.GetBytes(address), cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="RaftNode.TakeSnapshotAsync"/>
    public ValueTask<ulong> TakeSnapshotAsync(CancellationToken cancellationToken = default) => _member.Node.TakeSnapshotAsync(cancellationToken);

    /// <summary>Stops this member, which stays one. Proposals on their way fail with <see cref="RaftProposalLostException"/>.</summary>
    public ValueTask DisposeAsync() => _member.DisposeAsync();

    // The leader has applied it.
    private async Task CatchUpAsync(ClusterMachine<TResult>.Ticket ticket, CancellationToken cancellationToken)
    {
        string reason = "it came to this member in a snapshot.";
        try
        {
            await ReadIndexAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            reason = exception.Message;
        }

        if (!ticket.IsApplied)
        {
            throw new RaftProposalLostException($"The command is committed, but its result is not known at {Address}: {reason}");
        }
    }
}
