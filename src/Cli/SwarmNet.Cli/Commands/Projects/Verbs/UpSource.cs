using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>The project that an <c>up</c> deploys.</summary>
/// <param name="invocation">The command. Its arguments are the named services.</param>
/// <param name="project">The files, with the services to deploy selected.</param>
/// <param name="isCompose">Whether the command has Compose's defaults.</param>
internal sealed class UpSource(Invocation invocation, LocalProject project, bool isCompose) : IDeploymentSource
{
    private readonly FlagSet _flags = invocation.Flags;
    private ProjectPlanner _files = null!;
    private StackPlanner _planner = null!;

    /// <summary>The command with the flags of a rollout, which not every verb of a project has.</summary>
    public required Invocation Rollout { get; init; }

    public required DeployedProject Deployed { get; init; }

    /// <summary>The services that the command has selected, with those of <see cref="Kept"/>.</summary>
    public required IReadOnlyList<string> Selected { get; init; }

    public required KeptServices? Kept { get; init; }

    /// <summary>Learns from the files what to wait for. Null if the command does not wait as Compose does.</summary>
    public required ComposeWait? Wait { get; init; }

    /// <summary>Where the steps of builds go; null for standard error.</summary>
    public required TextWriter? BuildOutput { get; init; }

    public required bool ResetsScale { get; init; }

    public required bool StartsStopped { get; init; }

    public bool RemovesOrphans => _files.Choices.Prunes;

    public ProjectDelivery Delivery => _files.Delivery;

    public void Read()
    {
        _files = new(invocation, project, isCompose);
        var services = _files.Stack.Services;
        if (Wait is { Poll: not null } attached)
        {
            AttachedUp.DelayRestarts(services.Where(service => !attached.Restarts(service.Name!)));
        }

        Wait?.AddConditions(services.SelectMany(SpecParts.DependenciesOf));
    }

    public StackTurn TakeTurn() => StackTurn.Take(Rollout, _files.Stack.Name);

    public void Build()
    {
        var request = _files.Build(BuildOutput);
        _files.Changes = ChangesOfFlags();
        _planner = new(invocation, request with { ResetScale = ResetsScale, StartsStopped = StartsStopped });
    }

    public StackPlan Plan(DeploymentAttempt attempt) =>
        _planner.Plan(_files.Stack) with { StartKept = attempt.IsFirst && Kept is not null ? Kept.Start : null };

    private UpChanges ChangesOfFlags()
    {
        var changes = new UpChanges(Deployed.Name, Deployed.Services)
        {
            Project = Deployed,
            Scales = [.. _flags.List("scale").Select(UpFlags.ParseScale)],
            StartsAll = StartsStopped,
            StartsNone = _flags.IsGiven("no-start"),
            SkipsDependencies = _flags.IsGiven("no-deps"),
        };
        var named = invocation.Args.Count > 0 ? invocation.Args : Selected;
        changes.Recreated.UnionWith(_flags.IsGiven("force-recreate") || _flags.IsGiven("renew-anon-volumes") ? named : []);
        changes.Recreated.UnionWith(_flags.IsGiven("always-recreate-deps") ? Selected.Except(named) : []);
        return changes;
    }
}
