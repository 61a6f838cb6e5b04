using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;

namespace SwarmNet.Cli.Features.OneOffs;

/// <summary>Prints a task's output exactly once. A followed log does not end with its task, so the rest comes from a second read.</summary>
internal sealed class OneOffOutput(CliContext context) : IDisposable
{
    private readonly Lock _lock = new();
    private readonly Stream _output = context.OpenOutput(false);
    private readonly Stream _error = context.OpenOutput(true);
    private Thread? _follower;
    private long _printed;
    private bool _hasReplacements;

    /// <summary>Starts to print lines as they come, unless it has already.</summary>
    public void Follow(string taskId)
    {
        if (_follower is null)
        {
            _follower = new Thread(() => TryFollow(taskId)) { IsBackground = true };
            _follower.Start();
        }
    }

    /// <summary>Prints what is left of a task that has ended.</summary>
    /// <exception cref="CliException">The log has lost lines, or has damaged output that went to a file or a pipe.</exception>
    public void Finish(string taskId)
    {
        try
        {
            Print($"/tasks/{taskId}/logs?stdout=1&stderr=1");
        }
        catch (CliException error)
        {
            throw new CliException(
                $"{error.Message}\nThe command has ended, but its output is incomplete. Its node's disk may be full, or the output is too "
                + "long for a log. Check what the command has done before you repeat it.",
                OneOffCommand.NotRun);
        }

        // A log stores each byte that is not UTF-8 as U+FFFD.
        if (_hasReplacements && !context.OutputIsTerminal)
        {
            throw new CliException(
                "the command's output is damaged, because it is not UTF-8 and came through a log: encode it with base64, or use swarm exec",
                OneOffCommand.NotRun);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _printed = long.MaxValue;
            _output.Dispose();
            _error.Dispose();
        }
    }

    private void TryFollow(string taskId)
    {
        try
        {
            Print($"/tasks/{taskId}/logs?stdout=1&stderr=1&follow=1");
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException or CliException or IOException
            or ObjectDisposedException or OperationCanceledException)
        {
            // Finish prints the rest, or fails for the same reason.
        }
    }

    private void Print(string path)
    {
        using var response = context.Client.Send(HttpMethod.Get, path);
        var read = 0L;
        foreach (var (isError, bytes) in LogStream.Frames(response.Content.ReadAsStream()))
        {
            lock (_lock)
            {
                if (++read > _printed)
                {
                    (isError ? _error : _output).Write(bytes);
                    _printed = read;
                    _hasReplacements |= !isError && bytes.AsSpan().IndexOf("\uFFFD"u8) >= 0;
                }
            }
        }
    }
}
