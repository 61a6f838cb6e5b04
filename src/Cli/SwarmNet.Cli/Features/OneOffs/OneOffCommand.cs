using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary><c>service run SERVICE COMMAND</c>: creates a job, prints its output, returns its exit code and removes it.</summary>
internal static class OneOffCommand
{
    // As docker run: the command did not get to run, or its end is unknown.
    public const int NotRun = 125;

    private static readonly TimeSpan s_pendingTimeout = TimeSpan.FromSeconds(15);

    // Outlasts the election of a leader.
    private static readonly TimeSpan s_engineTimeout = TimeSpan.FromSeconds(20);

    public static bool IsOneOff(Json spec) => spec.At("Labels", KnownLabels.OneOffOf.Name).Exists;

    public static int Run(Invocation invocation, Json service)
    {
        var (context, flags) = (invocation.Context, invocation.Flags);
        var entrypoint = flags.Changed("entrypoint") ? flags.Text("entrypoint") : null;
        var spec = OneOffSpec.Of(service.At("Spec"), entrypoint, [.. invocation.Args.Skip(1)], out var volumes);
        var console = new OneOffConsole(invocation);
        if (console is { HasInput: true, HasTerminal: true } && !context.InputIsTerminal && !flags.IsSet("detach"))
        {
            throw new CliException("the input device is not a TTY: leave out -t");
        }

        var container = spec["TaskTemplate"]!["ContainerSpec"]!;
        (container["TTY"], container["OpenStdin"]) = (console.HasTerminal, console.HasInput);
        if (volumes.Count > 0 && !flags.IsSet("quiet"))
        {
            invocation.Error.WriteLine(
                $"Not mounting {string.Join(", ", volumes)}: use `{context.ProgramName} service exec` for a task's volumes");
        }

        var image = service.Text("Spec", "TaskTemplate", "ContainerSpec", "Image");
        var credentials = flags.IsSet("with-registry-auth") ? RegistryAuth.Headers(context.EngineChoice.Config, image) : [];
        var (id, name) = (context.Client.Post("/services/create", spec, credentials).Text("ID"), (string)spec["Name"]!);
        if (flags.IsSet("detach"))
        {
            invocation.Out.WriteLine(name);
            return 0;
        }

        int? exitCode;
        try
        {
            exitCode = Follow(context, id, console);
        }
        catch (CliException)
        {
            context.Client.Delete($"/services/{id}");
            throw;
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException or IOException)
        {
            // The command may be a migration, which a lost connection must not end halfway.
            throw new CliException(
                $"{error.Message}\nThe command is left to the swarm: see `{context.ProgramName} service ps {name}`.", NotRun);
        }

        context.Client.Delete($"/services/{id}");
        return exitCode ?? throw new CliException("Interrupted. The command is being stopped.", 130);
    }

    /// <summary>The exit code; null if the user has interrupted the wait.</summary>
    private static int? Follow(CliContext context, string id, OneOffConsole console)
    {
        var (task, start, answeredAt) = (Json.Absent, context.Time.GetTimestamp(), context.Time.GetTimestamp());
        using var output = new OneOffOutput(context);
        long? detachedAt = null;
        if (console.HasInput || console.HasTerminal)
        {
            if (!Convergence.Wait(context, () => HasEnded() || IsRunning()))
            {
                return null;
            }

            detachedAt = IsRunning() && console.Attach(task.Text("ID")) ? context.Time.GetTimestamp() : null;
            answeredAt = context.Time.GetTimestamp();
        }

        if (!Convergence.Wait(context, HasEnded))
        {
            return null;
        }

        var (state, error) = (task.Text("Status", "State"), task.Text("Status", "Err"));
        if (state != "complete" && !error.StartsWith("task: non-zero exit", StringComparison.Ordinal))
        {
            throw new CliException($"the command did not run to its end: {(error.Length > 0 ? error : $"its task is {state}")}", NotRun);
        }

        if (!console.HasTerminal)
        {
            output.Finish(task.Text("ID"));
        }
        else if (detachedAt is null)
        {
            console.PrintLog(task.Text("ID"));
        }

        return (int)task.Number("Status", "ContainerStatus", "ExitCode");

        bool IsRunning() => TaskState.Actual(task) == TaskState.Running;

        bool HasEnded()
        {
            try
            {
                // If its node is lost, the job is not run again.
                task = context.Client.Get(new Filters().Add("service", id).AppendTo("/tasks")).Items().FirstOrDefault() ?? Json.Absent;
                answeredAt = context.Time.GetTimestamp();
            }
            catch (Exception error) when (error is EngineException { Status: >= 500 } or EngineUnreachableException
                && context.Time.GetElapsedTime(answeredAt) < s_engineTimeout)
            {
                return false;
            }

            if (IsRunning() && detachedAt is { } at && context.Time.GetElapsedTime(at) >= s_engineTimeout)
            {
                throw new IOException("The connection to the command has ended, but the command has not.");
            }

            if (IsRunning() && !console.HasTerminal)
            {
                output.Follow(task.Text("ID"));
            }

            return TaskState.IsTerminal(TaskState.Actual(task)) || !TaskState.IsWanted(task)
                || (task.Text("NodeID").Length == 0 && context.Time.GetElapsedTime(start) >= s_pendingTimeout);
        }
    }
}
