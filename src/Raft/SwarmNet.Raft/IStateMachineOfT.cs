namespace SwarmNet.Raft;

/// <summary>A state machine whose commands have a result, which <see cref="RaftCluster{TResult}.ProposeAsync"/> returns.</summary>
/// <typeparam name="TResult">It never leaves the process: each member computes its own. A command that is refused says so in it, not by a throw.</typeparam>
public interface IStateMachine<out TResult> : IStateMachine
{
    /// <inheritdoc cref="IStateMachine.Apply"/>
    new TResult Apply(ulong index, ReadOnlySpan<byte> command);

    void IStateMachine.Apply(ulong index, ReadOnlySpan<byte> command) => Apply(index, command);
}
