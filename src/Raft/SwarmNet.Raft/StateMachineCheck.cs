namespace SwarmNet.Raft;

/// <summary>Finds the mistakes in a state machine that a running cluster cannot notice. Call it from a test of yours.</summary>
public static class StateMachineCheck
{
    /// <summary>
    /// Applies commands to several instances, takes snapshots before, amid and after them, and restores those. It finds a writer that is
    /// not flushed, a snapshot that sees later commands, a restore that keeps earlier state, and commands that are not deterministic.
    /// </summary>
    /// <typeparam name="TMachine">The state machine's type.</typeparam>
    /// <param name="create">Makes a new state machine with an empty state.</param>
    /// <param name="commands">At least two commands, which together touch every part of the state.</param>
    /// <param name="describe">Returns the whole state as text, without using a snapshot. Equal states must give equal texts.</param>
    /// <exception cref="RaftException">The state machine has a mistake, which the message names.</exception>
    /// <exception cref="ArgumentException">The commands do not change the description, so nothing could be checked.</exception>
    public static void Run<TMachine>(Func<TMachine> create, IReadOnlyList<byte[]> commands, Func<TMachine, string> describe)
        where TMachine : IStateMachine
    {
        ArgumentNullException.ThrowIfNull(create);
        ArgumentNullException.ThrowIfNull(commands);
        ArgumentNullException.ThrowIfNull(describe);
        new StateMachineTrial<TMachine>(create, commands, describe).Run();
    }
}
