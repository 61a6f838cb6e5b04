using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>One deployment by <c>swarm up</c> or <c>swarm project up</c>, or that of a one-off command's dependencies.</summary>
/// <param name="invocation">The command. Its output is for progress, and its arguments are the named services.</param>
/// <param name="project">The files with that selection.</param>
/// <param name="isCompose">Whether the command has Compose's defaults.</param>
internal sealed class ProjectUp(Invocation invocation, LocalProject project, bool isCompose)
{
    private readonly CliContext _context = invocation.Context;
    private readonly FlagSet _flags = invocation.Flags;

    public DeployedProject Deployed { get; } = new(invocation.Context.Client, project.Files.Name!, project.Files);

    /// <summary>Where the steps of builds go; null for standard error.</summary>
    public TextWriter? BuildOutput { get; init; }

    public TimeSpan? Timeout { get; init; }

    /// <summary>Whether services that were scaled by hand get the files' replicas.</summary>
    public bool ResetsScale { get; init; }

    private bool StartsStopped => (isCompose || invocation.Args.Count > 0) && !_flags.IsGiven("no-start");

    public static int Run(Invocation invocation, bool isCompose)
    {
        var flags = invocation.Flags;
        UpFlags.Check(flags);
        var project = new LocalProject(invocation, options => options with
        {
            Services = invocation.Args,
            SkipDependencies = flags.IsSet("no-deps"),
            BuildsImages = isCompose || flags.IsSet("build"),
        });
        var scaled = flags.List("scale").Select(text => UpFlags.ParseScale(text).Key);
        if (scaled.Except(project.Files.DeclaredServices).FirstOrDefault() is { } key)
        {
            throw new CliException($"--scale: no such service: {key}");
        }

        var progress = isCompose && !flags.IsSet("dry-run") ? ProjectVerb.ForProgress(invocation) : invocation;
        var up = new ProjectUp(progress, project, isCompose)
        {
            Timeout = ProjectStart.WaitTimeoutOf(flags) ?? (isCompose ? null : StackDeployment.TimeoutOf(flags)),
            BuildOutput = isCompose ? invocation.Out : null,
            ResetsScale = isCompose || flags.IsSet("reset-scale"),
        };
        var isDetached = Array.Exists(["detach", "wait", "no-start", "dry-run"], flags.IsSet);
        if (!isDetached && (isCompose || UpFlags.AsksForLogs(flags)))
        {
            var stop = new ProjectStop(progress, up.Deployed, isCompose ? ProjectStop.TimeoutOf(flags) : null);
            return new AttachedUp(invocation, project, up, stop).Run();
        }

        if (isCompose && flags.Changed("timeout"))
        {
            invocation.Error.WriteLine(
                "warning: --timeout applies only while up follows the logs: replaced tasks get their stop_grace_period");
        }

        var waits = flags.IsSet("wait") || !flags.IsSet("detach");
        var rules = isCompose ? new ComposeWait(up.Deployed) { NeedsHealth = flags.IsSet("wait") } : waits ? new WaitRules() : null;
        return up.Deploy(rules, summarizes: rules is not null);
    }

    /// <param name="rules">How to wait; null for not at all.</param>
    /// <param name="summarizes">Whether to end with the project's addresses and hosts.</param>
    public int Deploy(WaitRules? rules, bool summarizes)
    {
        var isDry = _flags.IsSet("dry-run");
        var kept = _flags.IsGiven("no-recreate") ? Deployed.Select([]) : [];
        List<string> keys = [.. project.Files.SelectedServices.Except(kept.Select(service => service.Key))];
        if (kept.Count > 0 && keys.Count == 0)
        {
            StartKept(isDry ? [] : kept, rules);
            return 0;
        }

        var files = kept.Count == 0 ? project : project.With(options => options with { Services = keys, SkipDependencies = true });
        var planner = new ProjectPlanner(invocation, files, isCompose);
        if (rules is ComposeWait { Poll: not null } attached)
        {
            AttachedUp.DelayRestarts(planner.Stack.Services.Where(service => !attached.Restarts(service.Name!)));
        }

        var rollout = planner.Rollout(waits: rules is not null);
        var turn = isDry ? null : StackTurn.Take(rollout, planner.Stack.Name);
        var request = planner.Prepare(BuildOutput) with { ResetScale = ResetsScale, StartsStopped = StartsStopped };
        var plan = Plan(request, planner.Stack);
        if (turn is null)
        {
            plan.Delivery?.CheckCopies();
            var code = PlanText.Report(_context, plan.Answer, format: "");
            return isCompose && code == 2 ? 0 : code;
        }

        (rules as ComposeWait)?.AddConditions(planner.Stack.Services.SelectMany(DependenciesOf));
        StartKept(PlanText.Errors(plan.Answer).Any() ? [] : kept, rules);
        StackDeployment.Run(rollout, plan, turn, Timeout, rules);
        RemoveEndedOneOffs(planner.Choices.Prunes ? Deployed.All : []);
        if (summarizes)
        {
            ProjectAddresses.Write(_context, Deployed.Name);
            new ProjectHosts(_context, Deployed.Name).Write(plan.Delivery!.Configuration);
            UnseenSites.Warn(_context, Deployed.Name);
        }

        return 0;
    }

    public static IReadOnlyList<ServiceDependency> DependenciesOf(Docker.DotNet.Models.ServiceSpec service) =>
        service.Labels!.TryGetValue(StackLabels.DependsOn, out var text) ? ServiceDependency.Parse(text) : [];

    private void StartKept(List<ProjectService> kept, WaitRules? rules)
    {
        if (kept.Count > 0)
        {
            MixedVolumeChoice.Send(invocation, Deployed.Name);
        }

        foreach (var (key, replicas) in _flags.List("scale").Select(UpFlags.ParseScale))
        {
            kept.FindAll(service => service.Key == key).ForEach(service => ServiceCommands.ScaleOne(invocation, service.Id, replicas));
        }

        ProjectStart.InOrder(invocation, rules as ComposeWait ?? new(Deployed), StartsStopped ? kept : [], Timeout);
    }

    private static IEnumerable<string> Updated(StackPlan plan) => plan.Steps
        .Where(step => step.Text("Kind") == "service" && step.Text("Action") == "update"
            && step.Items("Changes").Exists(change => change.Text("Field").StartsWith("TaskTemplate", StringComparison.Ordinal)))
        .Select(step => step.Text("Name"));

    private StackPlan Plan(StackRequest request, StackSpec stack)
    {
        var changes = new UpChanges(Deployed.Name, Deployed.Services)
        {
            Scales = [.. _flags.List("scale").Select(UpFlags.ParseScale)],
            StartsAll = StartsStopped,
            StartsNone = _flags.IsGiven("no-start"),
            SkipsDependencies = _flags.IsGiven("no-deps"),
        };
        var named = invocation.Args.Count > 0 ? invocation.Args : project.Files.SelectedServices;
        changes.Recreated.UnionWith(_flags.IsGiven("force-recreate") || _flags.IsGiven("renew-anon-volumes") ? named : []);
        changes.Recreated.UnionWith(_flags.IsGiven("always-recreate-deps") ? project.Files.SelectedServices.Except(named) : []);
        request = request with { Finish = changes.Apply };
        var plan = request.Plan(stack);
        var updated = Deployed.Services.IntersectBy(Updated(plan), service => service.Name).Select(service => service.Key).ToList();
        var further = JoinedRestarts.Of(Deployed, updated).Except(updated).ToList();
        changes.Recreated.UnionWith(further);
        return further.Count > 0 ? request.Plan(stack) : plan;
    }

    private void RemoveEndedOneOffs(List<ProjectService> all)
    {
        foreach (var job in all.Where(service => service is { IsOneOff: true, IsActive: false, Tasks.Count: > 0 }))
        {
            _context.Out.WriteLine($"Removing service {job.Name}");
            _context.Client.Delete($"/services/{job.Id}");
        }
    }
}
