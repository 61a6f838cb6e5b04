using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.Projects;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>swarm down</c> and <c>swarm project down</c>.</summary>
/// <param name="invocation">The command. Its output is for progress.</param>
/// <param name="isCompose">Whether the command has Compose's defaults.</param>
internal sealed class ProjectDown(Invocation invocation, bool isCompose)
{
    private const string Use = "down [OPTIONS] [SERVICE...]";
    private const string Summary = "Remove a Compose project from the swarm, and keep its data";

    private readonly CliContext _context = invocation.Context;
    private readonly FlagSet _flags = invocation.Flags;

    public static Command OfProject =>
        ProjectVerb.Make(Use, Summary, Declare, call => new ProjectDown(ProjectVerb.ForProgress(call), isCompose: true).Run());

    public static Command OfSwarm => new()
    {
        Use = Use,
        Short = Summary,
        Flags = flags =>
        {
            ProjectVerb.FileFlags(flags);
            Declare(flags);
            flags.Bool("detach", "d", "Do not wait until the tasks have stopped");
        },
        Complete = ProjectVerb.ServicesHere,
        Run = call => new ProjectDown(call, isCompose: false).Run(),
    };

    private bool ResetsVolumes => _flags.IsSet("volumes") || _flags.IsSet("volume");

    private static void Declare(FlagSet flags)
    {
        ProjectStop.AddTimeoutFlag(flags);
        flags.Bool("remove-orphans", "", "Also remove running one-off commands, and the services that the files do not have");
        flags.AddText("rmi", "Remove the built images (\"local\") or \"all\" from the nodes", check: StackFlags.OneOf("local", "all"));
        flags.Bool("volumes", "v", "Set the named and anonymous volumes aside, so that the next start gets empty ones");
        flags.Add(new Flag("volume", "", FlagKind.Bool, "", "") { Hidden = true });
    }

    private int Run()
    {
        if (_flags.IsGiven("detach") && (ResetsVolumes || _flags.Changed("rmi") || _flags.Changed("timeout")))
        {
            throw new CliException("--volumes, --rmi and --timeout must wait for the tasks: leave --detach out");
        }

        // Without files, a service that is unknown may have been removed already.
        var project = DeployedProject.Open(invocation, _flags.Changed("project-name") && !_flags.Changed("file") ? [] : invocation.Args);
        var scope = ScopeOf(project);
        var reset = ResetsVolumes ? new VolumeReset(_context, scope.Selection, scope.Leaving.ConvertAll(service => service.Name)) : null;
        reset?.Check();
        if (_flags.Changed("rmi"))
        {
            ImageRemoval.CheckRole(_context.Client);
        }

        WarnOfWhatStays(project, scope);
        if (scope.Leaving.Count == project.All.Count)
        {
            new StackBackups.RestoreWatch(_context, project.Name).GiveUpWith(() => RemoveServices(project, scope.Leaving));
        }
        else
        {
            RemoveServices(project, scope.Leaving);
        }

        reset?.Run();
        if (_flags.Changed("rmi"))
        {
            new ImageRemoval(_context, scope.Leaving).Remove(scope.Images(takesAll: _flags.Text("rmi") == "all"));
        }

        return 0;
    }

    /// <summary><c>swarm down</c> means the whole stack, unless files, profiles or services are named.</summary>
    private DownScope ScopeOf(DeployedProject project)
    {
        var hasAllProfiles = !isCompose && !_flags.Changed("profile");
        var namesFiles = _flags.Changed("file") || project.Files?.GetVariable("COMPOSE_FILE") is { Length: > 0 };
        var removesOrphans = isCompose
            ? ProjectVerb.IsOn((project.Files is { } files ? files.GetVariable : _context.Environment)("COMPOSE_REMOVE_ORPHANS"))
            : hasAllProfiles && !namesFiles && invocation.Args.Count == 0;
        return new(project.Name, project.Files, project.All, invocation.Args)
        {
            RemovesOrphans = _flags.Changed("remove-orphans") ? _flags.IsSet("remove-orphans") : removesOrphans,
            HasAllProfiles = hasAllProfiles,
        };
    }

    private void WarnOfWhatStays(DeployedProject project, DownScope scope)
    {
        if (invocation.Args.Count == 0 && scope.Orphans is { Count: > 0 } orphans)
        {
            _context.Error.WriteLine($"Keeping {string.Join(", ", orphans.Select(one => one.Name))} (--remove-orphans removes them too)");
        }

        foreach (var key in invocation.Args.Where(key => project.WithOneOffs(key).Count == 0))
        {
            _context.Error.WriteLine($"{key} is not deployed in project {project.Name}");
        }

        foreach (var volume in scope.Volumes.Where(volume => ResetsVolumes && !volume.IsInMemory))
        {
            if (!volume.IsOfNode)
            {
                _context.Error.WriteLine($"warning: keeping volume {volume.Name}, because its data is not in a node's own folder");
            }
            else if (ProjectVolumeNames.OfSlot(volume.Name, "1").Contains("{{", StringComparison.Ordinal))
            {
                _context.Error.WriteLine($"warning: the volumes {volume.Name} may stay, because of the template in their name");
            }
        }
    }

    private void RemoveServices(DeployedProject project, List<ProjectService> leaving)
    {
        // A one-off command may need any service.
        List<List<ProjectService>> groups =
        [
            leaving.FindAll(service => service.IsOneOff),
            .. Enumerable.Reverse(DeployedProject.InStartOrder(leaving.FindAll(service => !service.IsOneOff))),
        ];
        if (ProjectStop.TimeoutOf(_flags) is { } timeout)
        {
            groups.ForEach(group => new ProjectStop(invocation, project, timeout).Stop(group.FindAll(service => service.IsActive)));
        }

        new StackRemoval(_context, project.Name) { KeepsSharedNetworks = true }
            .RemoveInOrder(groups.ConvertAll(group => group.ConvertAll(service => service.Stored)), waits: !_flags.IsGiven("detach"));
    }
}
