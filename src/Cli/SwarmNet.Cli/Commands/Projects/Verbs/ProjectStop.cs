using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Features.Stopping;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project stop</c>: stops services, each before those that it depends on.</summary>
/// <param name="invocation">For the progress.</param>
/// <param name="project">Is refreshed.</param>
/// <param name="timeout">Takes the place of each service's grace period.</param>
internal sealed class ProjectStop(Invocation invocation, DeployedProject project, TimeSpan? timeout)
{
    private static readonly TimeSpan s_defaultGrace = TimeSpan.FromSeconds(10);

    private readonly CliContext _context = invocation.Context;
    private readonly HashSet<string> _hurried = [];

    public static Command Command => ProjectVerb.Make("stop [OPTIONS] [SERVICE...]", "Stop services", AddTimeoutFlag, invocation =>
    {
        var project = DeployedProject.Open(invocation, invocation.Args);
        new ProjectStop(ProjectVerb.ForProgress(invocation), project, TimeoutOf(invocation.Flags)).Stop(project.Select(invocation.Args));
        return 0;
    });

    public static void AddTimeoutFlag(FlagSet flags) =>
        flags.Add("timeout", "t", FlagKind.UInt32, "int", "Seconds until a stopping task is killed (default: its stop_grace_period)");

    public static TimeSpan? TimeoutOf(FlagSet flags) => flags.Changed("timeout") ? TimeSpan.FromSeconds(flags.Int("timeout")) : null;

    /// <summary>Returns when they have no task on a node that is up.</summary>
    public void Stop(List<ProjectService> services)
    {
        foreach (var group in Enumerable.Reverse(DeployedProject.InStartOrder(services)))
        {
            // The swarm kills a task at the end of its own grace period, so a longer one must have passed before.
            StopContainers(group.Where(service => timeout > GraceOf(service)).SelectMany(service => service.Tasks));
            group.ForEach(service => StoppingCommands.Stop(invocation, ServiceCommands.Get(_context.Client, service.Id)));
            var ids = group.ConvertAll(service => service.Id);
            if (!Convergence.Wait(_context, () => HaveStopped(ids), isEager: true))
            {
                throw new CliException("Interrupted. Some services may still run: see `swarm project ps`.", 130);
            }

            project.All.FindAll(service => ids.Contains(service.Id)).ForEach(Report);
            _context.Flush();
        }
    }

    private static TimeSpan GraceOf(ProjectService service) => service.Container.StopGracePeriod ?? s_defaultGrace;

    private bool HaveStopped(List<string> ids)
    {
        project.Refresh();
        var services = project.All.FindAll(service => ids.Contains(service.Id));
        if (services.Find(service => !service.IsStopped) is { } started)
        {
            throw new CliException($"{started.Name} was started again meanwhile");
        }

        var up = Convergence.NodesUp(_context);
        var left = services.SelectMany(service => service.Tasks).Where(ProjectService.IsLive)
            .Where(task => task.NodeId.Length == 0 || up.Contains(task.NodeId)).ToList();
        try
        {
            StopContainers(left.Where(task => timeout is not null && !TaskState.IsWanted(task)));
        }
        catch (CliException error)
        {
            _context.Error.WriteLine($"warning: {error.Message}");
        }

        return left.Count == 0;
    }

    private void StopContainers(IEnumerable<TaskResponse> tasks)
    {
        var ids = tasks.Where(ProjectService.HasProcess).Select(task => task.ID).Except(_hurried).ToList();
        _hurried.UnionWith(ids);
        var stops = ids.ConvertAll(id => OwnThread.RunAsync(() => StopContainer(id)));
        Task.WhenAll(stops).GetAwaiter().GetResult();
    }

    private void StopContainer(string taskId)
    {
        try
        {
            _context.Client.Post($"/containers/{taskId}/stop?t={(long)timeout!.Value.TotalSeconds}");
        }
        catch (EngineException error) when (error.Status is 304 or 404)
        {
            // It has ended already.
        }
        catch (EngineException error)
        {
            throw new CliException($"--timeout cannot be applied, so set stop_grace_period in the file: {error.Message}");
        }
    }

    private void Report(ProjectService service)
    {
        _context.Out.WriteLine($"{service.Name}: stopped");
        if (service.Tasks.Exists(ProjectService.IsLive))
        {
            _context.Error.WriteLine($"warning: {service.Name} has a task on a node that is down, which stops when that node returns");
        }
    }
}
