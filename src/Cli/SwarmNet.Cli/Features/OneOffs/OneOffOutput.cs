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
    private bool _hasZeros;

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
    /// <exception cref="CliException">Binary output went to a file or a pipe, and the log has damaged it.</exception>
    public void Finish(string taskId)
    {
        Print($"/tasks/{taskId}/logs?stdout=1&stderr=1");
        if (_hasReplacements && _hasZeros && !context.OutputIsTerminal)
        {
            throw new CliException(
                "the command's binary output is damaged, because it came through a log: encode it with base64, or use swarm exec",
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
                    _hasZeros |= !isError && bytes.Contains((byte)0);
                }
            }
        }
    }
}
