using System.Diagnostics;
using System.IO.Pipes;
using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>A command of the OCI runtime, with pipes for its standard streams.</summary>
internal sealed class RuntimeProcess : IDisposable
{
    private const int OutputPipeBytes = 256 << 10;

    private readonly NamespacedProcess _process;

    private RuntimeProcess(NamespacedProcess process, FileDescriptor input, FileDescriptor output, FileDescriptor error)
    {
        (Input, Output, Error) = (Open(input, PipeDirection.Out), Open(output, PipeDirection.In), Open(error, PipeDirection.In));
        _process = process;
        Exit = WaitAsync();
    }

    public Stream Input { get; }

    public PipeStream Output { get; }

    public PipeStream Error { get; }

    /// <summary>The exit code, as shells count it.</summary>
    public Task<int> Exit { get; }

    /// <param name="command">The program and its arguments.</param>
    /// <param name="beforeStart">See <see cref="NamespacedProcessOptions.BeforeStart"/>.</param>
    /// <param name="sink">What it writes to instead of its pipes, which then end at once; may be null.</param>
    /// <exception cref="IOException">It cannot be started.</exception>
    public static async Task<RuntimeProcess> StartAsync(string[] command, Action? beforeStart, FileDescriptor? sink)
    {
        List<PipeEnds> pipes = [];
        try
        {
            while (pipes.Count < 3)
            {
                pipes.Add(PipeEnds.Create());
            }

            // Fewer and larger reads. The kernel takes the memory only while the pipe is full.
            _ = fcntl(pipes[1].Read.Number, F_SETPIPE_SZ, OutputPipeBytes);
            var process = await NamespacedProcess.StartAsync(new()
            {
                FileName = command[0],
                Arguments = command[1..],
                StandardInput = pipes[0].Read,
                StandardOutput = sink ?? pipes[1].Write,
                StandardError = sink ?? pipes[2].Write,
                BeforeStart = beforeStart,
            });
            return new RuntimeProcess(process, pipes[0].Write, pipes[1].Read, pipes[2].Read);
        }
        catch (LinuxException e)
        {
            throw new IOException($"the OCI runtime cannot be started: {e.Message}", e);
        }
        finally
        {
            pipes.ForEach(pipe => Array.ForEach([pipe.Read, pipe.Write], end => end.Dispose()));
        }
    }

    /// <summary>Kills a process and its descendants, by parentage, because it may have no group of its own.</summary>
    public static void KillTree(int pid)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            process.Kill(entireProcessTree: true);
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException or AggregateException)
        {
            // It has ended.
        }
    }

    /// <summary>Reads a stream to its end, and closes it.</summary>
    public static async Task<string> ReadAllAsync(Stream stream, CancellationToken cancellationToken)
    {
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync(cancellationToken);
    }

    /// <summary>Kills it if it still runs. The output stays open for whoever reads what its children write.</summary>
    public void Dispose()
    {
        if (!Exit.IsCompleted && _process.SendSignal(SIGSTOP))
        {
            KillTree(_process.Pid);
            _process.SendSignal(SIGKILL);
        }

        _ = Exit.ContinueWith(_ => _process.Dispose(), TaskScheduler.Default);
        Input.Dispose();
    }

    private static AnonymousPipeClientStream Open(FileDescriptor end, PipeDirection direction) =>
        new(direction, new SafePipeHandle(end.Release(), ownsHandle: true));

    private async Task<int> WaitAsync() => (await _process.WaitForExitAsync()).ShellCode;
}
