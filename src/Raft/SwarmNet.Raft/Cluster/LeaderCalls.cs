namespace SwarmNet.Raft;

/// <summary>Asks whoever leads, here or elsewhere, and asks again for as long as it is certain that nothing was done.</summary>
internal sealed class LeaderCalls(RaftClusterOptions options, RaftNode node, AddressBook book, LeaderService service, CallClient calls)
{
    // As long as a read waits.
    private const int DeadlineTimeouts = 4;

    public async ValueTask AskAsync(CallKind kind, byte[] body, CancellationToken cancellationToken)
    {
        long last = options.TimeProvider.GetTimestamp();
        TimeSpan waited = TimeSpan.Zero;
        TimeSpan electionTimeout = options.ElectionTicks * options.TickInterval;
        string reason = "No leader is known.";
        while (!node.Completion.IsCompleted)
        {
            RaftStatus status = node.Status;
            try
            {
                if (status.Role == RaftRole.Leader)
                {
                    await service.ServeAsync(kind, body, cancellationToken).ConfigureAwait(false);
                    return;
                }

                if (book.Find(status.LeaderId) is { } leader)
                {
                    await PassOnAsync(leader, status, kind, body, cancellationToken).ConfigureAwait(false);
                    return;
                }
            }
            catch (RaftException exception) when (exception is RaftNotLeaderException or RaftBusyException or RaftUnavailableException)
            {
                reason = exception.Message;
            }

            // A round counts for one timeout at most: a process that was paused has not given the others their time.
            long now = options.TimeProvider.GetTimestamp();
            waited += TimeSpan.FromTicks(Math.Min(options.TimeProvider.GetElapsedTime(last, now).Ticks, electionTimeout.Ticks));
            last = now;
            if (waited > DeadlineTimeouts * electionTimeout)
            {
                throw new RaftUnavailableException(
                    $"No leader took what {options.Address} asked within {DeadlineTimeouts} election timeouts, and nothing was done; a majority must run and be reachable. {reason}");
            }

            await Task.Delay(options.TickInterval / 10, options.TimeProvider, cancellationToken).ConfigureAwait(false);
        }

        throw node.Stopped();
    }

    // A leader that is frozen or cut off says nothing: the wait ends when this member follows it no more.
    private async Task PassOnAsync(string leader, RaftStatus status, CallKind kind, byte[] body, CancellationToken cancellationToken)
    {
        using CancellationTokenSource following = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task<Task<byte[]>> sending = calls.To(leader).SendAsync(status.LeaderId, kind, body, following.Token, following.Token);
        Task call = sending.Unwrap();

        // A leader that hands over still answers, and a removal or a transfer may itself be what ends its term.
        int graceTicks = kind == CallKind.Propose ? 1 : options.ElectionTicks;
        while (!call.IsCompleted)
        {
            await call.WaitAsync(options.TickInterval, options.TimeProvider, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!call.IsCompleted && (node.Status.Term, node.Status.LeaderId) != (status.Term, status.LeaderId) && graceTicks-- <= 0)
            {
                await following.CancelAsync().ConfigureAwait(false);
            }
        }

        if (call.IsCanceled)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw sending.IsCanceled ? new RaftUnavailableException($"The leader at {leader} could not be reached.")
                : new RaftProposalLostException($"The leader at {leader} was lost before its answer, so the outcome is unknown; read the state before retrying.");
        }

        await call.ConfigureAwait(false);
    }
}
