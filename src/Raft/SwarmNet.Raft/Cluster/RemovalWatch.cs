using System.Buffers.Binary;

namespace SwarmNet.Raft;

/// <summary>
/// Stops a member that the cluster has removed. A leader sends such a member nothing more, not even the entry that removes it, so a member
/// that hears no leader asks whether it still is one. Only a leader that a majority has just confirmed may say no.
/// </summary>
internal sealed class RemovalWatch(RaftClusterOptions options, CallClient calls)
{
    private bool _hasHeardLeader;

    public void Hear(RaftMessageType type)
    {
        if (type is RaftMessageType.Heartbeat or RaftMessageType.AppendEntries or RaftMessageType.InstallSnapshot)
        {
            Volatile.Write(ref _hasHeardLeader, true);
        }
    }

    public async Task RunAsync(RaftNode node, Joining joining, CancellationToken stopping)
    {
        byte[] id = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(id, node.Status.NodeId);
        while (!node.Completion.IsCompleted)
        {
            try
            {
                await Task.Delay(options.ElectionTicks * options.TickInterval / 2, options.TimeProvider, stopping).ConfigureAwait(false);
                if (Interlocked.Exchange(ref _hasHeardLeader, false) || node.Status.Role == RaftRole.Leader)
                {
                    continue;
                }

                string leader = await joining.FindLeaderAsync(node, stopping).ConfigureAwait(false);
                if (await calls.CallAsync(leader, CallKind.IsMember, id, stopping).ConfigureAwait(false) is [0])
                {
                    node.Fail(new RaftRemovedException(
                        $"The Raft member at {options.Address} was removed from its cluster. To join again, start it with an empty folder."));
                    return;
                }
            }
            catch (RaftException)
            {
                // There is no leader to ask at the moment, or it runs an earlier release.
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }
}
