using System.ComponentModel;
using System.Diagnostics;
using SwarmNet.Linux;

namespace SwarmNet.Features;

/// <summary>The beginning and the last line of what a program wrote to standard error.</summary>
internal sealed record ProgramErrors(string Beginning, string LastLine)
{
    /// <summary>The beginning as one printable line.</summary>
    public string Text => Wording.Plain(Beginning).Trim();
}

/// <summary>A program that a feature runs. Its errors are collected within a limit, and disposing it kills what still runs.</summary>
internal sealed class ChildProgram : IAsyncDisposable
{
    private const int MaxBeginning = 500;
    private const int MaxEnd = 4096;

    private readonly Process _process;
    private readonly Task<ProgramErrors> _errors;

    private ChildProgram(Process process)
    {
        _process = process;
        _errors = ReadErrorsAsync(process.StandardError);
    }

    /// <summary>Its standard input, if that is redirected.</summary>
    public Stream Input => _process.StandardInput.BaseStream;

    /// <summary>Its standard output, if that is redirected.</summary>
    public StreamReader Output => _process.StandardOutput;

    /// <param name="start">The program. Standard error is always redirected.</param>
    /// <param name="notStarted">Makes the exception for a program that cannot be started, from the system's reason.</param>
    /// <param name="confine">Calls its argument on a thread whose namespaces the program shall inherit.</param>
    public static ChildProgram Start(
        ProcessStartInfo start, Func<string, Exception> notStarted, Func<Func<Process>, Process>? confine = null)
    {
        start.RedirectStandardError = true;
        return new ChildProgram(confine is null ? Launch() : confine(Launch));

        Process Launch()
        {
            try
            {
                return Programs.Start(start);
            }
            catch (Win32Exception e)
            {
                throw notStarted($"{start.FileName} cannot be started: {new Win32Exception(e.NativeErrorCode).Message}");
            }
        }
    }

    /// <summary>Runs a program to its end. Cancellation kills it.</summary>
    public static async Task<(int Code, ProgramErrors Errors)> RunAsync(
        ProcessStartInfo start, Func<string, Exception> notStarted, CancellationToken cancellationToken)
    {
        await using var program = Start(start, notStarted);
        return await program.EndAsync(cancellationToken);
    }

    /// <summary>
    /// Runs a program to its end, and returns its output. <paramref name="failed"/> also gets the errors of one that fails.
    /// </summary>
    public static async Task<string> OutputOfAsync(
        ProcessStartInfo start, Func<string, Exception> failed, CancellationToken cancellationToken)
    {
        start.RedirectStandardOutput = true;
        await using var program = Start(start, failed);
        var output = await program.Output.ReadToEndAsync(cancellationToken);
        var (code, errors) = await program.EndAsync(cancellationToken);
        return code == 0 ? output : throw failed(errors.Text);
    }

    /// <summary>Waits for the program itself. Its children may still run.</summary>
    public Task WaitForExitAsync(CancellationToken cancellationToken) => _process.WaitForExitAsync(cancellationToken);

    /// <summary>Waits until the program has exited and its children have closed standard error.</summary>
    public async Task<(int Code, ProgramErrors Errors)> EndAsync(CancellationToken cancellationToken)
    {
        await _process.WaitForExitAsync(cancellationToken);
        return (_process.ExitCode, await _errors.WaitAsync(cancellationToken));
    }

    /// <summary>Kills the program and its children, unless it has exited.</summary>
    public async Task StopAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _process.Dispose();
    }

    /// <summary>Reads to the end, so that the program never blocks. A full disk gives one line for each file.</summary>
    private static async Task<ProgramErrors> ReadErrorsAsync(StreamReader reader)
    {
        using (reader)
        {
            var buffer = new char[MaxEnd];
            var beginning = new string(buffer, 0, await reader.ReadBlockAsync(buffer.AsMemory(0, MaxBeginning)));
            var end = beginning;
            while (await reader.ReadAsync(buffer) is > 0 and var count)
            {
                end = string.Concat(end.AsSpan(Math.Max(0, end.Length - MaxEnd)), buffer.AsSpan(0, count));
            }

            return new ProgramErrors(beginning, end.TrimEnd().Split('\n', '\r')[^1]);
        }
    }
}
