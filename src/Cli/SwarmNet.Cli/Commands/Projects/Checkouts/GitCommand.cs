using System.Diagnostics;
using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Asks git in one folder. Root often deploys another user's repository, which git refuses to read because its configuration can name
/// programs. So the check is lifted, and the ways to run a program are turned off: the monitor, hooks, and fetches of missing objects.
/// </summary>
internal sealed class GitCommand(string folder, params string[] options)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private static readonly string[] s_settings =
        ["--no-pager", "--no-optional-locks", "-c", "safe.directory=*", "-c", "core.fsmonitor=false", "-c", "core.hooksPath=/dev/null"];

    /// <summary>The output's fields, which end with a zero byte. Null if git is missing or fails.</summary>
    public string[]? Fields(params string[] arguments) => Text(arguments)?.Split('\0', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Null if git is missing or fails.</summary>
    public string? Text(params string[] arguments) => Run(arguments, input: "", ReadText) is (0, var text) ? text : null;

    public static string ReadText(Stream output)
    {
        using var reader = new StreamReader(output, leaveOpen: true);
        return reader.ReadToEnd();
    }

    /// <summary>The exit code and what was read from the output. Null if git is missing.</summary>
    public (int Code, T Output)? Run<T>(string[] arguments, string input, Func<Stream, T> read)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            return RunAsync(arguments, input, read, timeout.Token).GetAwaiter().GetResult();
        }
        catch (IOException)
        {
            return null;
        }
        catch (OperationCanceledException)
        {
            throw new CliException($"git {arguments[0]} did not end in {folder} within {s_timeout.TotalMinutes} minutes: try it by hand");
        }
    }

    private async Task<(int, T)> RunAsync<T>(string[] arguments, string input, Func<Stream, T> read, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo("git", [.. s_settings, .. options, .. arguments])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["GIT_ALLOW_PROTOCOL"] = "", ["GIT_NO_LAZY_FETCH"] = "1" },
        };
        await using var git = ChildProgram.Start(start, reason => new IOException(reason));
        var reading = Task.Run(() => read(git.Output.BaseStream), cancellationToken);
        await git.Input.WriteAsync(Encoding.UTF8.GetBytes(input), cancellationToken);
        await git.Input.DisposeAsync();
        var output = await reading.WaitAsync(cancellationToken);
        return ((await git.EndAsync(cancellationToken)).Code, output);
    }
}
