using System.Diagnostics;

namespace SwarmNet.Docs.Tests;

/// <summary>Runs a program that must succeed.</summary>
internal static class Command
{
    /// <summary>What it has printed. Fails the test, with all that it has said, when its status is not 0 or it takes longer than the limit.</summary>
    internal static string Run(string what, TimeSpan limit, string program, params string[] arguments)
    {
        using Process process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        bool ended = process.WaitForExit(limit);
        if (!ended)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
        }

        string printed = output.GetAwaiter().GetResult();
        Assert.That(ended, Is.True, $"{what} runs for more than {limit.TotalSeconds} s; it has printed:\n{printed}{errors.GetAwaiter().GetResult()}");
        Assert.That(process.ExitCode, Is.Zero, $"{what} failed; it has printed:\n{printed}{errors.GetAwaiter().GetResult()}");
        return printed;
    }
}
