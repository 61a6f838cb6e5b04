using System.Text.Json;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.OneOffs;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using ServiceSpec = Docker.DotNet.Models.ServiceSpec;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>
/// <c>project run</c>: deploys a service's dependencies, and runs a one-off job that is planned as the service itself would be.
/// </summary>
internal sealed class ProjectRun(Invocation invocation)
{
    private readonly FlagSet _flags = invocation.Flags;
    private readonly string _key = invocation.Args[0];
    private readonly Invocation _progress = ProjectVerb.ForProgress(invocation, invocation.Flags.IsSet("quiet"));

    public static Command Command => ProjectVerb.Make(
        "run [OPTIONS] SERVICE [COMMAND] [ARG...]", "Run a one-off command with a service's image and mounts", Declare,
        invocation => new ProjectRun(invocation).Run()) with
    { Interspersed = false };

    /// <summary>How to fetch what the stack's only service writes to the project's paths; null if it can write to none.</summary>
    public static string? HintAtCopy(StackSpec stack, string key)
    {
        var service = stack.Services[0];
        var commands = SpecParts.MountsOf(service)
            .Where(mount => mount.ReadOnly != true && ProjectDraft.BindOf(stack, service, mount)?.IsOfProject == true)
            .Select(mount => $"\n  swarm project cp {key}:{mount.Target} DESTINATION").ToList();
        return commands.Count == 0 ? null
            : $"What the command writes does not reach your folder. With {key} deployed, this fetches it:{string.Concat(commands)}";
    }

    /// <summary>The warning for volumes that no node has together; null if one has.</summary>
    public static string? WarnOfMove(List<FoundVolume> volumes)
    {
        var homes = volumes.FindAll(volume => volume.Nodes.Count > 0);
        if (homes.Count == 0 || homes[0].Nodes.Exists(node => homes.TrueForAll(other => other.Nodes.Contains(node))))
        {
            return null;
        }

        var places = string.Join(", ", homes.Select(home => $"{home.Name} on {string.Join(" and ", home.Nodes)}"));
        return $"warning: the command's volumes are apart: {places}. It starts only if some can be moved, which restarts the services "
            + "that use them. `swarm volume export NAME` reads a volume where it is";
    }

    private static void Declare(FlagSet flags)
    {
        ProjectExec.ProcessFlags(flags);
        UpFlags.Deploying(flags);
        UpFlags.Images(flags);
        MixedVolumeChoice.AddFlag(flags);
        flags.AddList("cap-add", "Add a Linux capability");
        flags.AddList("cap-drop", "Drop a Linux capability");
        flags.AddText("entrypoint", "Replace the image's entrypoint");
        flags.AddList("env-from-file", "Set the environment variables of this file");
        flags.AddList("label,l", "Add a label to the container");
        flags.AddText("name", "Name of the command's job");
        flags.AddList("publish,p", "Publish a port");
        flags.Bool("quiet", "q", "Suppress progress output");
        flags.Bool("rm", "", "Remove the job when the command has ended, and not an hour later");
        flags.Bool("service-ports", "P", "Publish the service's ports");
        flags.Bool("use-aliases", "", "Answer under the service's names");
        flags.AddList("volume,v", "Add a mount");
        flags.Add(new Flag("volumes", "", FlagKind.List, "list", "") { Hidden = true });
        flags.Refuse(ProjectChoices.OldDataFlag, "give it to up first");
        flags.Refuse(ProjectChoices.RemoveFlag, "give it to up first");
    }

    private int Run()
    {
        var hasTerminal = _flags.Changed("tty") ? _flags.IsSet("tty") : ProjectExec.WantsTerminal(invocation);
        if (hasTerminal && _flags.IsSet("interactive") && !_flags.IsSet("detach") && !invocation.Context.InputIsTerminal)
        {
            throw new CliException("the input device is not a TTY: pass -T");
        }

        if (_flags.IsSet("service-ports") && _flags.Changed("publish"))
        {
            throw new CliException("--service-ports and --publish are incompatible: leave one out");
        }

        var whole = new LocalProject(
            invocation, options => options with { Services = [_key], SkipDependencies = _flags.IsSet("no-deps"), BuildsImages = true });
        var overrides = new RunOverride(invocation, whole).Write();
        var alone = whole.With(options => options with { SkipDependencies = true, OverrideText = overrides });
        var planner = new ProjectPlanner(_progress, alone, isCompose: true) { Job = new(_flags) };
        HandleEndedCommands(whole, planner.Choices.Prunes);
        DeployDependencies(whole, planner.Stack.Services[0]);

        planner.Choices = planner.Choices with { HasOwnMounts = RunOverride.VolumesOf(_flags).Any() };
        var request = planner.Build() with { ResetScale = true };
        var (spec, credentials) = Deliver(new StackPlanner(_progress, request).Plan(planner.Stack));
        if (HintAtCopy(planner.Stack, _key) is { } hint)
        {
            _progress.Out.WriteLine(hint);
        }

        if (planner.Choices.HasOwnMounts && WarnOfMove(FindVolumes(planner.Stack)) is { } warning)
        {
            invocation.Error.WriteLine(warning);
        }

        var job = new RunJob(invocation, spec, credentials) { Removes = _flags.IsSet("rm") };
        if (_flags.IsSet("detach"))
        {
            invocation.Out.WriteLine(OneOffCommand.AwaitStart(invocation.Context, () => job.Start(hasTerminal)));
            return 0;
        }

        return job.Run(hasTerminal);
    }

    private List<FoundVolume> FindVolumes(StackSpec stack)
    {
        var names = SpecParts.MountsOf(stack.Services[0]).Where(SpecParts.IsNodeVolume).Select(mount => mount.Source!).ToList();
        return invocation.Context.Client.Call(ProjectCalls.FindVolumes, stack.Name, new() { Names = names })
            .FindAll(volume => names.Contains(volume.Name));
    }

    private void HandleEndedCommands(LocalProject project, bool removes)
    {
        var ended = new DeployedProject(invocation.Context.Client, project.Files.Name!, project.Files).All
            .FindAll(job => job is { IsOneOff: true, IsActive: false, Tasks.Count: > 0 });
        if (removes)
        {
            ended.ForEach(job => invocation.Context.Client.Delete($"/services/{job.Id}"));
        }
        else if (ended.Count > 0 && !ProjectVerb.IsOn(project.Files.GetVariable("COMPOSE_IGNORE_ORPHANS")))
        {
            _progress.Out.WriteLine($"Keeping the jobs of earlier commands for an hour: {ended.Count} (--remove-orphans removes them)");
        }
    }

    private void DeployDependencies(LocalProject whole, ServiceSpec service)
    {
        List<string> needed = [.. whole.Files.SelectedServices.Where(key => key != _key)];
        if (needed.Count > 0)
        {
            // An owner shares its network only while the profile of a service that joins it is active.
            var files = whole.With(options => NetworkGroup.OwnerOf(service) is null
                ? options with { Services = needed }
                : options with { Services = needed, SkipDependencies = true, Profiles = ["*"] });
            var up = new ProjectUp(_progress with { Args = needed }, files, isCompose: true);
            var wait = new ComposeWait(up.Deployed);
            wait.AddConditions(SpecParts.DependenciesOf(service));
            up.Deploy(wait, summarizes: false);
        }
    }

    /// <summary>Provides what the plan's job needs, and returns its request. Nothing is recorded, and no service rolls.</summary>
    private (ServiceSpec Spec, KeyValuePair<string, string>[] Credentials) Deliver(StackPlan plan)
    {
        plan.RefuseErrors();
        var job = plan.ServiceSteps.Single(step => !step.IsRemoval);
        if (!job.IsCreation)
        {
            throw new CliException($"the name {job.Name} is in use: choose another, or remove that service");
        }

        var rollout = ProjectPlanner.Rollout(_progress, waits: false);
        MixedVolumeChoice.Send(rollout, plan.Stack);
        var services = invocation.Context.Client.ServicesIn(plan.Stack);
        var sender = new StepSender(rollout, plan) { Bystanders = services.ConvertAll(service => service.ID) };
        plan.Delivery!.Prepare();
        sender.Send(plan.Steps.Where(step => !step.IsService || step.IsRemoval));
        return (sender.SpecToSend(job, out var credentials).Deserialize(EngineJson.Default.ServiceSpec)!, credentials);
    }
}
