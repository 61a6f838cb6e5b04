using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;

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
            Timeout = ProjectStart.WaitTimeoutOf(flags) ?? (isCompose ? null : Deployment.TimeoutOf(flags)),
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
        var existing = _flags.IsGiven("no-recreate") ? Deployed.Select([]) : [];
        List<string> keys = [.. project.Files.SelectedServices.Except(existing.Select(service => service.Key))];
        var kept = existing.Count == 0 || isDry ? null
            : new KeptServices(invocation, existing, rules as ComposeWait ?? new(Deployed), Timeout) { StartsStopped = StartsStopped };
        if (existing.Count > 0 && keys.Count == 0)
        {
            kept?.Start();
            return 0;
        }

        var files = existing.Count == 0 ? project : project.With(options => options with { Services = keys, SkipDependencies = true });
        var source = new UpSource(invocation, files, isCompose)
        {
            Rollout = ProjectPlanner.Rollout(invocation, waits: rules is not null),
            Deployed = Deployed,
            Selected = project.Files.SelectedServices,
            Kept = kept,
            Wait = rules as ComposeWait,
            BuildOutput = BuildOutput,
            ResetsScale = ResetsScale,
            StartsStopped = StartsStopped,
        };
        if (isDry)
        {
            return Report(source);
        }

        new Deployment(source.Rollout, Timeout, rules).Run(source);
        RemoveEndedOneOffs(source.RemovesOrphans ? Deployed.All : []);
        if (summarizes)
        {
            ProjectAddresses.Write(_context, Deployed.Name);
            new ProjectHosts(_context, Deployed.Name).Write(source.Delivery.Configuration);
            UnseenSites.Warn(_context, Deployed.Name);
        }

        return 0;
    }

    private int Report(UpSource source)
    {
        var plan = Deployment.Preview(source);
        source.Delivery.CheckCopies();
        var code = PlanText.Report(_context, plan.Answer, format: "", _flags.IsGiven(PlanValues.Flag));
        return isCompose && code == 2 ? 0 : code;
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
