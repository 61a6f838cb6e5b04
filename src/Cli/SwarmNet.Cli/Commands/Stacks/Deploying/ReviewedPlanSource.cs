using SwarmNet.Cli.CommandLine;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>A plan that the user has reviewed, so that its files are read and its images built. No other plan may take its place.</summary>
internal sealed class ReviewedPlanSource(Invocation invocation, StackPlan reviewed) : IDeploymentSource
{
    public void Read()
    {
    }

    public StackTurn? TakeTurn() => StackTurn.TryTake(invocation, reviewed.Stack);

    public void Build()
    {
    }

    public StackPlan Plan(DeploymentAttempt attempt) => attempt.IsFirst ? reviewed : reviewed.Renewed(invocation.Context);
}
