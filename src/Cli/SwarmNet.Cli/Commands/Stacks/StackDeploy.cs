using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Plans;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary><c>stack deploy</c> and <c>stack plan</c>.</summary>
internal static class StackDeploy
{
    public static int Run(Invocation invocation)
    {
        IDeploymentSource source = invocation.Flags.Changed("plan")
            ? new ReviewedPlanSource(invocation, Saved(invocation))
            : new StackFileSource(invocation);
        new Deployment(invocation, Deployment.TimeoutOf(invocation.Flags)).Run(source);
        return 0;
    }

    public static int Plan(Invocation invocation)
    {
        var plan = Deployment.Preview(new StackFileSource(invocation));
        var file = invocation.Flags.Text("output");
        var isPiped = file.Length > 0 && OutputFile.IsStandardOutput(invocation.Context, file) && !PlanText.Errors(plan.Answer).Any();
        var showsValues = invocation.Flags.IsSet(PlanValues.Flag);
        var code = !isPiped ? PlanText.Report(invocation.Context, plan.Answer, invocation.Flags.Text("format"), showsValues)
            : PlanText.HasChanges(plan.Answer) ? 2 : 0;
        if (code != 1 && file.Length > 0)
        {
            SavedPlan.Save(invocation.Context, plan, file);
        }

        return code;
    }

    private static StackPlan Saved(Invocation invocation)
    {
        var planning = new FlagSet();
        StackFlags.Request(planning);
        if (planning.All.FirstOrDefault(flag => invocation.Flags.Changed(flag.Name)) is { } other)
        {
            throw new CliException($"--{other.Name} cannot change a saved plan: give it to \"stack plan\"");
        }

        var plan = SavedPlan.Load(invocation.Context, invocation.Flags.Text("plan"));
        return invocation.Args is [var name] && name != plan.Stack
            ? throw new CliException($"this is a plan for the stack {plan.Stack}, not for {name}")
            : plan;
    }
}
