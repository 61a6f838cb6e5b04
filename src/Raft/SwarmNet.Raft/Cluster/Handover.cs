using System.Diagnostics;

namespace SwarmNet.Raft;

/// <summary>Gives the leadership away before a member stops, so that the others need not wait for an election.</summary>
internal static class Handover
{
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(5);

    /// <summary>Ends when another member leads and no call is open, when the successor is gone, or after an election timeout.</summary>
    public static async Task RunAsync(
        RaftClusterOptions options, RaftNode node, LeaderService service, RaftTransport transport, Func<bool> hasOpenCalls)
    {
        try
        {
            ulong successor = await service.FindSuccessorAsync(CancellationToken.None).ConfigureAwait(false);
            if (successor == 0)
            {
                return;
            }

            // Real time, because the clock of the options may stand still.
            long start = Stopwatch.GetTimestamp();
            TimeSpan limit = TimeSpan.FromTicks(Math.Min((options.ElectionTicks * options.TickInterval).Ticks, s_longest.Ticks));
            using CancellationTokenSource giveUp = new();
            Task transfer = node.TransferLeadershipAsync(successor, giveUp.Token).AsTask();

            // Stepping down is not enough: the successor may need this member's vote.
            while ((node.Status is var status && (status.LeaderId == 0 || status.LeaderId == status.NodeId)) || hasOpenCalls())
            {
                if (!transport.IsConnected(successor) || node.Completion.IsCompleted || Stopwatch.GetElapsedTime(start) > limit)
                {
                    break;
                }

                await Task.Delay(1).ConfigureAwait(false);
            }

            await giveUp.CancelAsync().ConfigureAwait(false);
            await transfer.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        catch (RaftException)
        {
            // This member does not lead, or has stopped.
        }
    }
}
