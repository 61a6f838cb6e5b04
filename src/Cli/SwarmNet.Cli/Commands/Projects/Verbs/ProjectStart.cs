using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.Stopping;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project start</c> and <c>project restart</c>. Each service waits for those that it depends on.</summary>
internal static class ProjectStart
{
    public static Command Start => ProjectVerb.Make(
        "start [OPTIONS] [SERVICE...]", "Start stopped services, and those that they depend on", AddWaitFlags, RunStart);

    public static Command Restart => ProjectVerb.Make(
        "restart [OPTIONS] [SERVICE...]", "Replace the tasks of services",
        flags =>
        {
            flags.Bool("no-deps", "", "Do not restart the services that ask for it in depends_on");
            ProjectStop.AddTimeoutFlag(flags);
        },
        RunRestart);

    public static void AddWaitFlags(FlagSet flags)
    {
        flags.Bool("wait", "", "Wait until the services run and are healthy");
        flags.Add("wait-timeout", "", FlagKind.UInt32, "int", "Fail after waiting this many seconds");
    }

    public static TimeSpan? WaitTimeoutOf(FlagSet flags) =>
        flags.Int("wait-timeout") is > 0 and var limit ? TimeSpan.FromSeconds(limit) : null;

    /// <summary>Starts those that are stopped or have ended, or restarts all, and waits for each group in turn.</summary>
    public static void InOrder(
        Invocation invocation, ComposeWait wait, List<ProjectService> services, TimeSpan? timeout, bool restarts = false)
    {
        var (context, start) = (invocation.Context, invocation.Context.Time.GetTimestamp());
        wait.AddConditions(services.SelectMany(service => service.Dependencies));
        foreach (var group in DeployedProject.InStartOrder(services))
        {
            var changed = group.FindAll(service => service.IsStopped || service.HasEnded || (restarts && !service.IsJob));
            foreach (var service in changed)
            {
                var stored = ServiceCommands.Get(context.Client, service.Id);
                if (service is { IsStopped: true, HasEnded: false })
                {
                    StoppingCommands.Start(invocation, stored);
                }
                else
                {
                    StoppingCommands.Restart(invocation, stored);
                }
            }

            StackProgress.Wait(
                context, wait.Project.Name, group.ConvertAll(service => service.Id), changed.ConvertAll(service => service.Id),
                quiet: false, timeout - context.Time.GetElapsedTime(start), rules: wait);
        }
    }

    private static int RunStart(Invocation invocation)
    {
        var project = DeployedProject.Open(invocation, invocation.Args);
        var wait = new ComposeWait(project) { NeedsHealth = invocation.Flags.IsSet("wait") };
        var services = project.WithDependencies(Existing(project, invocation.Args));
        InOrder(ProjectVerb.ForProgress(invocation), wait, services, WaitTimeoutOf(invocation.Flags));
        return 0;
    }

    private static int RunRestart(Invocation invocation)
    {
        var (project, progress) = (DeployedProject.Open(invocation, invocation.Args), ProjectVerb.ForProgress(invocation));
        List<string> keys = [.. invocation.Args, .. invocation.Flags.IsSet("no-deps") ? [] : JoinedRestarts.Of(project, invocation.Args)];
        if (project.Select(keys).Count == 0)
        {
            invocation.Error.WriteLine("warning: there is no service to restart: swarm project up creates them");
        }

        if (project.Select(keys).Exists(service => service.Container.Labels.Has(KnownLabels.ProjectFiles.Name)))
        {
            invocation.Error.WriteLine("note: restart keeps the deployed files: swarm project up -d sends those that you have edited");
        }

        if (ProjectStop.TimeoutOf(invocation.Flags) is { } timeout)
        {
            new ProjectStop(progress, project, timeout).Stop(project.Select(keys).FindAll(service => !service.IsJob));
        }

        InOrder(progress, new(project), project.Select(keys), timeout: null, restarts: true);
        return 0;
    }

    private static List<ProjectService> Existing(DeployedProject project, IReadOnlyList<string> keys)
    {
        var missing = (keys.Count > 0 ? keys : project.Files?.SelectedServices ?? [])
            .FirstOrDefault(key => project.Select([key]).Count == 0);
        var services = project.Select(keys);
        if (services.Count == 0 || (missing is not null && keys.Count > 0))
        {
            var subject = missing is null ? $"project \"{project.Name}\"" : $"service \"{missing}\"";
            throw new CliException($"{subject} has no container to start: run swarm project up -d");
        }

        return services;
    }
}
