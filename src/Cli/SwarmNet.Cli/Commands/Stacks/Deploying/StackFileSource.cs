using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>The Compose files of <c>stack deploy</c> and <c>stack plan</c>.</summary>
internal sealed class StackFileSource(Invocation invocation) : IDeploymentSource
{
    private StackSpec _stack = null!;
    private StackPlanner _planner = null!;

    public void Read() => _stack = StackFiles.Read(invocation);

    public StackTurn? TakeTurn() => StackTurn.TryTake(invocation, _stack.Name);

    public void Build()
    {
        var flags = invocation.Flags;
        var built = StackBuilds.Run(invocation, _stack);
        _planner = new(invocation, new(flags.Text("resolve-image"), flags.IsSet("prune"), flags.IsSet("reset-scale")) { Built = built });
    }

    public StackPlan Plan(DeploymentAttempt attempt)
    {
        var plan = _planner.Plan(_stack);
        if (attempt.IsFirst && !invocation.Context.IsDocker)
        {
            ComposeHints.Of(_stack, PlanText.HasChanges(plan.Answer)).ToList().ForEach(invocation.Error.WriteLine);
        }

        return plan;
    }
}
