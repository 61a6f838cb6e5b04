using System.Collections.Concurrent;

namespace SwarmNet.Raft;

/// <summary>Takes commands to the leader's log, and their results back. At the leader a command allocates only its entry.</summary>
internal sealed class ClusterProposals<TResult>(string address, ClusterMember member, ClusterMachine<TResult> machine)
{
    private const int MaxIdleTickets = 4096;

    private readonly ConcurrentQueue<ProposalTicket<TResult>> _idle = new();
    private int _idleCount;

    public ValueTask<TResult> ProposeAsync(ReadOnlySpan<byte> command, CancellationToken cancellationToken)
    {
        if (_idle.TryDequeue(out ProposalTicket<TResult>? ticket))
        {
            Interlocked.Decrement(ref _idleCount);
        }

        ticket ??= new ProposalTicket<TResult>(this);
        machine.Expect(command, ticket);
        ValueTask<TResult> result = ticket.Begin(cancellationToken);
        if (!member.Node.TryPropose(ticket.Entry, ticket))
        {
            _ = RelayAsync(ticket);
        }

        return result;
    }

    /// <summary>Finds the leader, waits for room in its queue, and settles the ticket.</summary>
    public async Task RelayAsync(ProposalTicket<TResult> ticket)
    {
        try
        {
            await member.Leader.AskAsync(CallKind.Propose, ticket.Entry, ticket.CancellationToken).ConfigureAwait(false);
            if (!ticket.IsApplied)
            {
                await CatchUpAsync(ticket).ConfigureAwait(false);
            }

            ticket.Applied();
        }
        catch (Exception exception)
        {
            ticket.Fail(exception);
        }
    }

    public void Forget(ProposalTicket<TResult> ticket) => machine.Forget(ticket);

    public void Return(ProposalTicket<TResult> ticket)
    {
        if (Volatile.Read(ref _idleCount) < MaxIdleTickets)
        {
            Interlocked.Increment(ref _idleCount);
            _idle.Enqueue(ticket);
        }
    }

    // The leader has applied it.
    private async Task CatchUpAsync(ProposalTicket<TResult> ticket)
    {
        string reason = "it came to this member in a snapshot.";
        try
        {
            await member.Node.ReadIndexAsync(ticket.CancellationToken).ConfigureAwait(false);
        }
        catch (RaftException exception)
        {
            reason = exception switch
            {
                RaftRemovedException => "it was removed from the cluster.",
                RaftStoppedException => "it is stopped.",
                _ => exception.Message,
            };
        }

        if (!ticket.IsApplied)
        {
            throw new RaftProposalLostException($"The command is committed, but its result is not known at {address}: {reason}");
        }
    }
}
