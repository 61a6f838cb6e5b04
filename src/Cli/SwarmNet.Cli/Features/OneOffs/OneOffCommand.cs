using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Portable;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary><c>service run SERVICE COMMAND</c>: creates a job, prints its output, returns its exit code and removes it.</summary>
internal static class OneOffCommand
{
    // As docker run: the command did not get to run, or its end is unknown.
    public const int NotRun = 125;

    private static readonly TimeSpan s_pendingTimeout = TimeSpan.FromSeconds(15);

    // Outlasts the election of a leader.
    private static readonly TimeSpan s_engineTimeout = TimeSpan.FromSeconds(20);

    public static int Run(Invocation invocation, Json stored)
    {
        var (context, flags) = (invocation.Context, invocation.Flags);
        var entrypoint = flags.Changed("entrypoint") ? flags.Text("entrypoint") : null;
        var service = stored.Read<EngineService>();
        if (service.Template.Networks is not { Count: > 0 })
        {
            service.Template.Networks = SpecParts.OldNetworksOf(stored);
        }

        var spec = OneOffSpec.Of(service.Spec!, entrypoint, [.. invocation.Args.Skip(1)]);
        var hasTerminal = flags.IsSet("tty");
        if (hasTerminal && flags.IsSet("interactive") && !context.InputIsTerminal && !flags.IsSet("detach"))
        {
            throw new CliException("the input device is not a TTY: leave out -t");
        }

        OneOffSpec.PlaceWithData(spec, () => context.Client.TasksOf(service.ID));
        var credentials = flags.IsSet("with-registry-auth") ? RegistryAuth.Headers(context.EngineChoice.Config, service.Image) : [];

        // The log of a detached command stays readable for an hour.
        var job = new RunJob(invocation, spec, credentials) { Removes = !flags.IsSet("detach") };
        if (flags.IsSet("detach"))
        {
            job.Start(hasTerminal);
            invocation.Out.WriteLine(spec.Name);
            return 0;
        }

        return job.Run(hasTerminal);
    }

    /// <summary>Creates a job, waits until its command has started, and returns its container's ID.</summary>
    public static string AwaitStart(CliContext context, Func<string> create)
    {
        using var interrupt = new OneOffInterrupt(context);
        var id = create();
        TaskResponse? task = null;
        var start = context.Time.GetTimestamp();
        var isOver = interrupt.Wait(isEager: true, check: () =>
        {
            task = TaskOf(context, id);
            return TaskState.Actual(task) >= TaskState.Running || IsUnplaced(context, task, start);
        });
        if (isOver && (TaskState.Actual(task) == TaskState.Running || TaskState.HasExited(task)))
        {
            return task.ContainerId;
        }

        context.Client.Delete($"/services/{id}");
        throw isOver ? new CliException($"the command did not start: {task.Error}", NotRun) : Interruption();
    }

    /// <summary>Creates a job, follows it to its end, and returns its command's exit code.</summary>
    public static int Complete(CliContext context, Func<string> create, string name, OneOffConsole console, bool removes)
    {
        using var interrupt = new OneOffInterrupt(context);
        var id = create();
        int? exitCode;
        try
        {
            exitCode = Follow(context, id, console, interrupt);
        }
        catch (CliException)
        {
            context.Client.Delete($"/services/{id}");
            throw;
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException or IOException)
        {
            // The command may be a migration, which a lost connection must not end halfway.
            var remedy = $"see `{context.ProgramName} service ps {name}`, or end it with `{context.ProgramName} service rm {name}`";
            throw new CliException($"{error.Message}\nThe command is left to the swarm: {remedy}.", NotRun);
        }

        if (removes || exitCode is null)
        {
            context.Client.Delete($"/services/{id}");
        }

        return exitCode ?? throw Interruption();
    }

    private static CliException Interruption() => new("Interrupted. The command is being stopped.", 130);

    // If its node is lost, the job is not run again.
    private static TaskResponse? TaskOf(CliContext context, string id) => context.Client.TasksOf(id).MinBy(task => task.Created);

    private static bool IsUnplaced(CliContext context, TaskResponse? task, long start) =>
        task.NodeId.Length == 0 && context.Time.GetElapsedTime(start) >= s_pendingTimeout;

    /// <summary>The exit code; null if the user has interrupted the wait.</summary>
    private static int? Follow(CliContext context, string id, OneOffConsole console, OneOffInterrupt interrupt)
    {
        TaskResponse? task = null;
        var (start, answeredAt) = (context.Time.GetTimestamp(), context.Time.GetTimestamp());
        using var output = new OneOffOutput(context);
        long? detachedAt = null;
        HashSet<string> told = [];
        if (console.HasInput || !console.UsesLog)
        {
            if (!interrupt.Wait(() => HasEnded() || CanAttach(), console.AttachesFirst))
            {
                return null;
            }

            detachedAt = CanAttach() && console.Attach(task!, Begin) ? context.Time.GetTimestamp() : null;
            answeredAt = context.Time.GetTimestamp();
        }

        if (!interrupt.Wait(HasEnded, console.AttachesFirst))
        {
            return null;
        }

        interrupt.Release();
        if (!TaskState.HasExited(task))
        {
            var cause = task.Error.OrNull() ?? (TaskState.IsWanted(task)
                ? $"its task is {task.State}" : "the swarm has stopped its task, as in a drain of its node");
            throw new CliException($"the command did not run to its end: {cause}", NotRun);
        }

        if (console.UsesLog)
        {
            output.Finish(task!.ID);
        }
        else if (detachedAt is null)
        {
            console.PrintLog(task!.ID);
        }

        return (int)task.ExitCode;

        bool IsRunning() => TaskState.Actual(task) == TaskState.Running;

        bool CanAttach() => IsRunning() || (console.AttachesFirst && task.State == "starting");

        bool Begin(SignalProxy signals)
        {
            var wasAwaited = !console.AttachesFirst || interrupt.WaitForStart(() => HasEnded() || IsRunning(), signals);
            interrupt.Release();
            if (!wasAwaited || interrupt.IsCaught)
            {
                throw Interruption();
            }

            return IsRunning() || TaskState.HasExited(task);
        }

        bool HasEnded()
        {
            try
            {
                task = TaskOf(context, id);
                answeredAt = context.Time.GetTimestamp();
            }
            catch (Exception error) when (error is EngineException { Status: >= 500 } or EngineUnreachableException
                && context.Time.GetElapsedTime(answeredAt) < s_engineTimeout)
            {
                return false;
            }

            var reason = task.Error;
            if (reason.StartsWith(Protocol.TaskErrors.AwaitsNetwork, StringComparison.Ordinal) && told.Add(reason))
            {
                context.Error.WriteLine($"The command is {reason}");
            }

            if (IsRunning() && detachedAt is { } at && context.Time.GetElapsedTime(at) >= s_engineTimeout)
            {
                throw new BrokenStreamException();
            }

            if (IsRunning() && console.UsesLog)
            {
                output.Follow(task!.ID);
            }

            return TaskState.IsTerminal(TaskState.Actual(task)) || !TaskState.IsWanted(task) || IsUnplaced(context, task, start);
        }
    }
}
