namespace SwarmNet.Raft;

/// <summary>
/// Stops a member that the cluster has removed. A leader sends such a member nothing more, not even the entry that removes it, so a member
/// that hears no leader asks whether it still is one. Only a leader of its own cluster that a majority has just confirmed
/// may say no. A member that does hear a leader checks its address, once in each term.
/// </summary>
internal sealed class RemovalWatch(RaftClusterOptions options, LeaderSearch search)
{
    private bool _hasHeardLeader;

    public void Hear(RaftMessageType type)
    {
        if (type is RaftMessageType.Heartbeat or RaftMessageType.AppendEntries or RaftMessageType.InstallSnapshot)
        {
            Volatile.Write(ref _hasHeardLeader, true);
        }
    }

    public async Task RunAsync(RaftNode node, CancellationToken stopping)
    {
        ulong locatedTerm = 0;
        while (!node.Completion.IsCompleted)
        {
            try
            {
                await Task.Delay(options.ElectionTicks * options.TickInterval / 2, options.TimeProvider, stopping).ConfigureAwait(false);
                RaftStatus status = node.Status;
                if (Interlocked.Exchange(ref _hasHeardLeader, false) || status.Role == RaftRole.Leader)
                {
                    if (status.Term != locatedTerm && status.LeaderId != 0
                        && await search.LocateAsync(node, status.LeaderId, stopping).ConfigureAwait(false))
                    {
                        locatedTerm = status.Term;
                    }

                    continue;
                }

                (string Address, ulong) leader = await search.FindAsync(node, stopping).ConfigureAwait(false);
                if (await search.IsMemberAsync(leader, stopping).ConfigureAwait(false) == false)
                {
                    node.Fail(new RaftRemovedException(
                        $"The Raft member at {options.Address} was removed from its cluster, says the leader at {leader.Address}. "
                        + "To join again, keep its folder and start it with a new Directory."));
                    return;
                }
            }
            catch (RaftException)
            {
                // There is no leader to ask at the moment.
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }
}
