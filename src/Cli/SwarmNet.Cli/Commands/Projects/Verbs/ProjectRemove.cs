using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project rm</c>: removes the services that are stopped or have ended. It deletes no volume.</summary>
internal sealed class ProjectRemove(Invocation invocation)
{
    private readonly Invocation _progress = ProjectVerb.ForProgress(invocation);
    private readonly DeployedProject _project = DeployedProject.Open(invocation, invocation.Args);

    public static Command Command => ProjectVerb.Make(
        "rm [OPTIONS] [SERVICE...]", "Remove stopped services, and keep their data", Declare, call => new ProjectRemove(call).Run());

    private List<ProjectService> Selected => _project.Select(invocation.Args);

    /// <summary>A service without tasks may be about to get its first.</summary>
    public static bool IsRemovable(ProjectService service) => !service.IsActive && (service.IsStopped || service.Tasks.Count > 0);

    private static void Declare(FlagSet flags)
    {
        flags.Add(new Flag("all", "a", FlagKind.Bool, "", "") { Hidden = true });
        flags.Bool("force", "f", "Do not ask for confirmation");
        flags.Bool("stop", "s", "Stop the services first");
        flags.Bool("volumes", "v", "Set their anonymous volumes aside, so that the next start gets empty ones");
    }

    private int Run()
    {
        var stops = invocation.Flags.IsSet("stop");
        var chosen = Selected.FindAll(service => stops || IsRemovable(service));
        if (chosen.Count == 0)
        {
            _progress.Out.WriteLine("No stopped containers");
            return 0;
        }

        ResetOf(chosen)?.Check();
        var question = $"Going to remove {string.Join(", ", chosen.Select(service => service.Name))}";
        if (!invocation.Flags.IsSet("force") && !NetworkCommands.Confirm(invocation, question))
        {
            return 0;
        }

        if (stops)
        {
            new ProjectStop(_progress, _project, timeout: null).Stop(chosen.FindAll(service => !IsRemovable(service)));
        }

        // A service may have been started while the question was open.
        _project.Refresh();
        var leaving = Selected.FindAll(service => IsRemovable(service) && chosen.Exists(one => one.Id == service.Id));
        new StackRemoval(_progress.Context, _project.Name).RemoveServices(leaving.ConvertAll(service => service.Stored));
        ResetOf(leaving)?.Run();
        return 0;
    }

    private VolumeReset? ResetOf(List<ProjectService> services) => invocation.Flags.IsSet("volumes") && services.Count > 0
        ? AnonymousVolumes.ResetOf(_progress.Context, _project.Name, services.ConvertAll(service => service.Name))
        : null;
}
