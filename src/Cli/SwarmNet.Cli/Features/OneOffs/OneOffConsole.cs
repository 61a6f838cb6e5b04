using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Systems;
using SwarmNet.Portable;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary><c>service run -i</c> and <c>-t</c>: connects this process's input and terminal to a one-off command.</summary>
internal sealed class OneOffConsole(Invocation invocation)
{
    // A container counts as running for a moment after its output has ended.
    private static readonly TimeSpan s_exitLag = TimeSpan.FromSeconds(5);

    private readonly CliContext _context = invocation.Context;

    public bool HasInput { get; init; } = invocation.Flags.IsSet("interactive");

    public bool HasTerminal { get; init; } = invocation.Flags.IsSet("tty");

    /// <summary>Whether the command waits for this connection, which then carries all its output byte for byte.</summary>
    public bool AttachesFirst { get; init; }

    /// <summary>Whether the swarm has not allowed the connection.</summary>
    public bool IsRefused { get; private set; }

    /// <summary>Whether the output comes from the task's log.</summary>
    public bool UsesLog => !HasTerminal && !AttachesFirst;

    /// <summary>Returns when the command's streams have ended. False if it had ended before, so that nothing was shown.</summary>
    /// <param name="task">The command's task.</param>
    /// <param name="begin">Runs once streams and signals are connected. It waits for a held command, and is false if that fails.</param>
    /// <exception cref="IOException">The user has typed the detach keys.</exception>
    public bool Attach(TaskResponse task, Func<SignalProxy, bool> begin)
    {
        var (taskId, containerId) = (task.ID, task.ContainerId);
        var (client, path) = (_context.Client, $"/containers/{taskId}");
        if (HasInput && HasTerminal && !AttachesFirst && !invocation.Flags.IsSet("quiet"))
        {
            // The command has started already, and its log holds only whole lines.
            _context.Error.WriteLine("If you see no prompt, press Enter.");
        }

        var query = $"stream=1&stdin={HasInput}&stdout={!UsesLog}" + (AttachesFirst ? "&stderr=1" : $"&logs={HasTerminal}");
        using var connection = Open($"{path}/attach?{query}");
        if (!AttachesFirst && !IsRunning(containerId))
        {
            return false;
        }

        var keys = new DetachKeys("");
        using var streams = new ProcessStreams(_context, connection, HasTerminal, HasInput, keys);
        using var signals = new SignalProxy(client, taskId, HasTerminal && HasInput ? Signals.Stopping : Signals.Forwarded);
        if (!begin(signals))
        {
            return false;
        }

        using var size = HasTerminal && _context.OutputIsTerminal ? ContainerTerminal.FollowAnew(client, path) : null;
        if (UsesLog && HasMissedEnd(streams, containerId))
        {
            return true;
        }

        if (!streams.WaitForEnd())
        {
            throw new IOException($"Detached. `{_context.ProgramName} attach {taskId}` returns to it.");
        }

        return true;
    }

    /// <summary>Prints what a command has written to its terminal before anybody was attached.</summary>
    public void PrintLog(string taskId)
    {
        using var response = _context.Client.Send(HttpMethod.Get, $"/tasks/{taskId}/logs?stdout=1&stderr=1");
        using var output = _context.OpenOutput(false);
        response.Content.ReadAsStream().CopyTo(output);
    }

    /// <summary>For the container's ID its node answers. For a task's ID a manager may, which learns of the end later.</summary>
    private bool IsRunning(string containerId) =>
        _context.Client.Get<ContainerDetails>($"/containers/{Query.Escape(containerId)}/json").State.Running;

    /// <summary>On a Docker Engine, streams that are attached as the command ends wait for a next start.</summary>
    private bool HasMissedEnd(ProcessStreams streams, string containerId)
    {
        try
        {
            if (streams.EndsWithin(s_exitLag) || IsRunning(containerId))
            {
                return false;
            }
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException)
        {
            // The streams outlast an election, during which the node cannot be asked.
            return false;
        }

        // The command may also have ended just now, because a cut has ended its input.
        if (streams.EndsWithin(streams.HasSentInput ? s_exitLag : TimeSpan.Zero))
        {
            return false;
        }

        return streams.HasSentInput ? throw new BrokenStreamException() : true;
    }

    private HijackedConnection Open(string path)
    {
        try
        {
            return _context.Client.Hijack(path);
        }
        catch (EngineException error)
        {
            IsRefused = error.Status == 403;

            // Nobody could ever end its input, so the caller removes the job.
            throw new CliException($"failed to attach to the command: {error.Message}", OneOffCommand.NotRun);
        }
    }
}
