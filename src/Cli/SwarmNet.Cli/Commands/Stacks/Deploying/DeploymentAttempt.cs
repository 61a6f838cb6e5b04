using SwarmNet.Cli.Client;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>One round of a deployment. There is another if some other command has changed the stack since it was planned.</summary>
/// <param name="Number">Counts from 1.</param>
/// <param name="Cause">Why the previous plan was outdated; null in the first round.</param>
internal sealed record DeploymentAttempt(int Number, EngineException? Cause)
{
    private const int Limit = 10;

    public static DeploymentAttempt First { get; } = new(1, null);

    public bool IsFirst => Number == 1;

    /// <summary>Whether the command must give up.</summary>
    public bool IsOverLimit => Number > Limit;

    public DeploymentAttempt Next(EngineException cause) => new(Number + 1, cause);
}
