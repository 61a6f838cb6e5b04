namespace SwarmNet.Raft;

/// <summary>Starts a member of a cluster from addresses, certificates and a folder.</summary>
public static class RaftCluster
{
    /// <summary>
    /// Listens, recovers the folder into <paramref name="stateMachine"/>, and takes its place. With an empty folder it founds the cluster or joins it
    /// under a new id, as a learner that becomes a voter when it has caught up; a member that had its address before is removed. Returns when this
    /// member votes, and, unless <see cref="RaftClusterOptions.Members"/> names no other, not alone; the founder when all first members do. So start those
    /// side by side. A member that has voted before, at the same address, waits for nobody. What it waits for goes to the logger.
    /// With <see cref="RaftClusterOptions.IsLearner"/> it returns as a learner.
    /// </summary>
    /// <exception cref="ArgumentException">An address is none, or the founder is to be a learner.</exception>
    /// <exception cref="RaftStorageException">The folder cannot be used; see <see cref="RaftNode.OpenAsync"/>.</exception>
    /// <exception cref="RaftException">
    /// The port is taken, the first members disagree about who they are, or the folder is another cluster's or a running member's copy.
    /// </exception>
    public static async Task<RaftCluster<TResult>> StartAsync<TResult>(
        RaftClusterOptions options, IStateMachine<TResult> stateMachine, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(stateMachine);
        ClusterMachine<TResult> machine = new(stateMachine, new AddressBook());
        ClusterMember member = new(options, machine.Book);
        try
        {
            await member.StartAsync(machine, cancellationToken).ConfigureAwait(false);
            return new RaftCluster<TResult>(options, member, machine);
        }
        catch
        {
            await member.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }
}
