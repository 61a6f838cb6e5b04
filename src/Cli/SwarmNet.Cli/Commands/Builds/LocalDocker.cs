using System.Diagnostics;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features;
using SwarmNet.Linux;

namespace SwarmNet.Cli.Commands;

/// <summary>The <c>docker</c> command of the user's machine.</summary>
internal sealed class LocalDocker
{
    private static readonly TimeSpan s_questionTimeout = TimeSpan.FromSeconds(60);

    /// <summary>What is added to its environment. A null value removes the variable.</summary>
    public Dictionary<string, string?> Variables { get; } = [];

    /// <summary>The same command with further variables.</summary>
    public LocalDocker With(Dictionary<string, string> further)
    {
        var docker = new LocalDocker();
        foreach (var (name, value) in Variables.Concat(further.Select(one => KeyValuePair.Create(one.Key, (string?)one.Value))))
        {
            docker.Variables[name] = value;
        }

        return docker;
    }

    /// <summary>The output of a short command; null if it fails, and then <paramref name="error"/> says why.</summary>
    public string? Ask(out string error, params string[] arguments)
    {
        using var timeout = new CancellationTokenSource(s_questionTimeout);
        try
        {
            error = "";
            return ChildProgram.OutputOfAsync(Prepare(arguments), reason => new CliException(reason), timeout.Token)
                .GetAwaiter().GetResult().Trim();
        }
        catch (Exception failure) when (failure is CliException or OperationCanceledException)
        {
            error = failure is CliException ? failure.Message : $"docker did not answer within {s_questionTimeout.TotalSeconds} seconds";
            return null;
        }
    }

    /// <summary>Runs a command that shows its progress and its errors on the user's terminal.</summary>
    public void Run(params string[] arguments)
    {
        using var process = Programs.Start(Prepare(arguments));
        process.StandardOutput.BaseStream.CopyTo(Stream.Null);
        process.WaitForExit();
        if (process.ExitCode != 0)
        {
            throw new CliException($"docker {arguments[0]} {arguments[1]} ended with status {process.ExitCode}");
        }
    }

    private ProcessStartInfo Prepare(string[] arguments)
    {
        var start = new ProcessStartInfo("docker", arguments) { RedirectStandardOutput = true };
        foreach (var (name, value) in Variables)
        {
            start.Environment[name] = value;
        }

        return start;
    }
}
