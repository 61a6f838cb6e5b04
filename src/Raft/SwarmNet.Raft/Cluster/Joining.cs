using System.Buffers.Binary;
using System.Text;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>A member's way from an empty folder to its vote. Each step may be taken twice, so a crash anywhere is made up for by the next start.</summary>
internal sealed class Joining(RaftClusterOptions options, AddressBook book, CallClient calls, LeaderSearch search, ILogger logger)
{
    private string? _told;

    /// <summary>How many of the first members told the founder that they stay learners.</summary>
    public int FirstLearners { get; private set; }

    /// <summary>
    /// For an empty folder: whether to found a cluster, or to join one. The first member founds only when every other one has said that it has none: it
    /// may be the one that has lost its folder.
    /// </summary>
    public async Task<bool> IsFounderAsync(CancellationToken cancellationToken)
    {
        string founder = options.Members[0];
        string[] others = [.. options.Members.Where(address => address != options.Address).Distinct()];
        while (true)
        {
            List<Task<Introduction>> answers = [.. others.Select(address => calls.IntroduceAsync(address, cancellationToken))];
            if (await FirstAsync(answers, static other => other.HasCluster).ConfigureAwait(false) is not null)
            {
                return false;
            }

            cancellationToken.ThrowIfCancellationRequested();
            string? problem = answers.Find(static answer => answer.IsFaulted)?.Exception!.InnerException!.Message;
            if (problem is null && founder == options.Address)
            {
                FirstLearners = answers.Count(static answer => answer.Result.IsLearner);
                int at = answers.FindIndex(answer => answer.Result.Founder != founder);
                return at < 0 ? true : throw new RaftException(
                    $"The members of {founder} begin with itself, those of {others[at]} with {(await answers[at].ConfigureAwait(false)).Founder}; give all first members the same list.");
            }

            string hint = options.Members.Contains(options.Address) ? "" : " If that is this member, spell its Address the same.";
            await PauseAsync(problem ?? $"{founder} has not founded the cluster yet.{hint}", cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns when the node has the role of its options, at its address; a voter among so many voters at least.</summary>
    public async Task UntilMemberAsync(RaftNode node, int voters, CancellationToken cancellationToken)
    {
        ulong id = node.Status.NodeId;
        while (!node.Completion.IsCompleted)
        {
            RaftMembership membership = node.Status.Membership;
            try
            {
                bool hasRole = options.IsLearner ? membership.Learners.Contains(id) : membership.IsVoter(id);
                if (!hasRole || book.Applied.GetValueOrDefault(id) != options.Address)
                {
                    await AskForRoleAsync(node, cancellationToken).ConfigureAwait(false);
                }
                else if (options.IsLearner || membership.Voters.Count >= voters)
                {
                    book.ForgetHeard();
                    return;
                }
                else
                {
                    string reason = $"{membership.Voters.Count} of {voters} members vote. None joins whose folder is of another cluster.";
                    await PauseAsync(reason, cancellationToken).ConfigureAwait(false);
                }
            }
            catch (RaftException exception) when (exception is not RaftMembershipException)
            {
                string moved = IdentityRules.HasMoved(search.Identity, book, options.Address)
                    ? $"Its folder was last used at {book.Applied.GetValueOrDefault(id)}, and a move needs the leader. " : "";
                await PauseAsync(moved + exception.Message, cancellationToken).ConfigureAwait(false);
            }
        }

        await node.Completion.ConfigureAwait(false);
    }

    private static async Task<Introduction?> FirstAsync(IEnumerable<Task<Introduction>> answers, Predicate<Introduction> isWanted)
    {
        await foreach (Task<Introduction> answer in Task.WhenEach(answers).ConfigureAwait(false))
        {
            if (answer.Exception is null && !answer.IsCanceled && await answer.ConfigureAwait(false) is var other && isWanted(other))
            {
                return other;
            }
        }

        return null;
    }

    private async Task AskForRoleAsync(RaftNode node, CancellationToken cancellationToken)
    {
        (string, ulong) leader = await search.FindAsync(node, cancellationToken).ConfigureAwait(false);
        byte[] id = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(id, node.Status.NodeId);
        book.Hear(await calls.CallAsync(leader, CallKind.Admit, [.. id, .. Encoding.UTF8.GetBytes(options.Address)], cancellationToken).ConfigureAwait(false));

        // Thesis §4.2.1: it has caught up when a round of replication takes less than an election timeout. A read is such a round.
        long start;
        do
        {
            start = options.TimeProvider.GetTimestamp();
            await node.ReadIndexAsync(cancellationToken).ConfigureAwait(false);
        }
        while (options.TimeProvider.GetElapsedTime(start) > options.ElectionTicks * options.TickInterval);

        await calls.CallAsync(leader, options.IsLearner ? CallKind.Demote : CallKind.Promote, id, cancellationToken).ConfigureAwait(false);
        await node.ReadIndexAsync(cancellationToken).ConfigureAwait(false);
    }

    private Task PauseAsync(string reason, CancellationToken cancellationToken)
    {
        if (reason != _told)
        {
            ClusterLog.Waiting(logger, options.Address, _told = reason);
        }

        return Task.Delay(options.TickInterval, options.TimeProvider, cancellationToken);
    }
}
