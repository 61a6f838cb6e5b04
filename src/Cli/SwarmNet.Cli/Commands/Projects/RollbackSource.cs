using System.Globalization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Formatting;
using SwarmNet.Features.Deployments;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary><c>stack rollback</c>. For a stack of <c>swarm up</c>, its plan says what becomes of the files and the data.</summary>
/// <param name="invocation">The command.</param>
/// <param name="stack">The stack's name.</param>
/// <param name="number">The deployment; 0 lets the leader choose.</param>
internal sealed class RollbackSource(Invocation invocation, string stack, long number) : IDeploymentSource
{
    private readonly EngineClient _client = invocation.Context.Client;
    private readonly FlagSet _flags = invocation.Flags;
    private List<string> _services = [];
    private StackTurn _turn = null!;
    private RollbackRequest? _request;
    private RollbackPreview _preview = new();

    public static Command Command => new()
    {
        Use = "rollback [OPTIONS] STACK [NUMBER]",
        Short = "Return the services of a stack to an earlier deployment",
        Long = "Return the services of a stack to an earlier deployment\n\n"
            + "The default is the last successful one before the latest. No job runs, and what tasks have written stays.\n"
            + "A secret that a rotation or a successful deployment has replaced keeps its newer version.\n"
            + "After a rollback that was interrupted or has failed, the default is to repeat it.",
        Example = "{0} stack rollback shop\n{0} stack rollback shop 12",
        Flags = flags =>
        {
            flags.Bool("detach", "d", "Exit immediately instead of waiting for the stack services to converge");
            flags.Bool("dry-run", "", "Show what the rollback would do, and change nothing");
            flags.Bool("lift-protections", "", "Go ahead even if a service would be less protected than it is now");
            ProjectCommands.AddOldDataFlag(flags);
            flags.Bool("old-secrets", "", "Also bring back the versions of secrets that have been replaced");
            flags.Bool("overtake", "", "Do not wait for a running migration");
            flags.Bool("prune", "", "Remove the services that the stack did not have then");
            flags.Bool("quiet", "q", "Suppress progress output");
            flags.AddDuration("timeout", "Fail if the services have not converged by then (ns|us|ms|s|m|h)");
        },
        Complete = StackCommands.StackNames,
        Run = RollBack,
    };

    public void Read() => _services = StackHistory.Records(invocation, stack)[^1].Services.ConvertAll(one => one.Name);

    public StackTurn TakeTurn() => _turn = StackTurn.Take(invocation, stack);

    public void Build()
    {
        // The earlier deployment names its images.
    }

    public StackPlan Plan(DeploymentAttempt attempt)
    {
        if (attempt.IsOverLimit)
        {
            throw new CliException(CommandRunner.Describe(attempt.Cause!));
        }

        if (!attempt.IsFirst)
        {
            _turn.Await(_services, awaitsRollout: false, Deployment.TimeoutOf(_flags));
        }

        _request ??= new()
        {
            Number = (ulong)number,
            Prune = _flags.IsSet("prune"),
            LiftProtections = _flags.IsSet("lift-protections"),
            Confirms = !_flags.IsSet("detach"),
            OldSecrets = _flags.IsSet("old-secrets"),
            ListsSteps = _flags.IsSet("dry-run"),
        };

        // This throws what the rollback would refuse.
        _preview = _client.Call(DeploymentCalls.PlanRollback, stack, _request);
        if (_preview.Project.Length == 0)
        {
            return StackPlan.OfRollback(stack, _request);
        }

        return StackPlan.OfRollback(stack, _request with { Number = _preview.RollbackTo }) with { Delivery = PlanProject(_preview) };
    }

    private static int RollBack(Invocation invocation)
    {
        var stack = StackLabel.Checked(invocation.Args[0]);
        var number = 0L;
        if (invocation.Args is [_, var text]
            && !(long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number > 0))
        {
            throw new CliException($"{GoText.Quote(text)} is not the number of a deployment: \"stack history\" lists them");
        }

        var source = new RollbackSource(invocation, stack, number);
        if (invocation.Flags.IsSet("dry-run"))
        {
            source.ShowPlan();
        }
        else
        {
            new Deployment(invocation, Deployment.TimeoutOf(invocation.Flags)).Run(source);
        }

        return 0;
    }

    private static string Describe(RollbackStep step) => step.Action switch
    {
        "none" => "is up to date",
        "remove" => "would be removed",
        "create" => $"would be created with the image {step.Image}",
        _ => "would change " + string.Join(", ", step.Fields.Select(field => field == "Image" ? $"Image (to {step.Image})" : field)),
    };

    private void ShowPlan()
    {
        // A turn stores nothing, and the plan of a project's files asks it for obstacles.
        TakeTurn();
        Deployment.Preview(this);
        invocation.Out.WriteLine($"Would return {stack} to deployment {_preview.RollbackTo}");
        _preview.Steps?.ForEach(step => invocation.Out.WriteLine($"Service {step.Name} {Describe(step)}"));
        invocation.Context.Flush();
        _preview.Notes?.ForEach(invocation.Error.WriteLine);
    }

    private ProjectDelivery PlanProject(RollbackPreview target)
    {
        var project = ProjectRecord.Parser.ParseFrom(target.Project);
        var swarm = new ProjectSwarm(_client, stack, ProjectSwarm.VolumesOf(project));
        if (swarm.Basis != (long)target.Basis || _turn.Obstacle([.. swarm.Running], awaitsRollout: false).Length > 0)
        {
            throw StackTurn.Busy(stack);
        }

        var plan = new ProjectPlan(
            swarm, new() { OldData = _flags.Text(ProjectChoices.OldDataFlag), Prunes = _flags.IsSet("prune"), ListsAll = true });
        var record = new RollbackPlanner(plan, project).Run();
        plan.Notes.Lines.Distinct().ToList().ForEach(invocation.Error.WriteLine);
        return new(invocation, swarm, plan, record);
    }
}
