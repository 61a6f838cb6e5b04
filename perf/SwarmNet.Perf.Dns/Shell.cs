using System.Diagnostics;

namespace SwarmNet.Perf.Dns;

internal static class Shell
{
    /// <summary>What a command line prints; throws when it fails.</summary>
    public static string Run(string command)
    {
        using Process process = Process.Start(new ProcessStartInfo("sh", ["-c", command]) { RedirectStandardOutput = true })!;
        string output = process.StandardOutput.ReadToEnd().Trim();
        process.WaitForExit();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"{command} ended with {process.ExitCode}: {output}");
    }
}
