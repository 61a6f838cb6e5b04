using System.Text.RegularExpressions;

namespace SwarmNet.Docs.Tests;

/// <summary>
/// Runs a sample as a process of its own, as root, in a network namespace where only <c>lo</c> is up and in a mount namespace with an
/// empty <c>/run</c> that has the folder <c>/run/netns</c>. What it makes there vanishes with it. It must exit with 0 within a minute.
/// </summary>
internal static class SampleRunner
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(1);

    /// <summary>Builds and runs a sample; with <paramref name="inGuest"/> in the virtual machine, whose kernel has ESP and IPVS.</summary>
    internal static void Run(ReadmeSample sample, bool inGuest = false)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("swarmnet-sample-");
        try
        {
            Build(sample, folder.FullName);
            Run(sample, Path.Combine(folder.FullName, "Sample.dll"), inGuest);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Runs what somebody else has built of a sample.</summary>
    internal static void Run(ReadmeSample sample, string assembly, bool inGuest = false)
    {
        // The sample that runs in the guest takes this address for its host's.
        string address = inGuest ? "ip address add 192.168.0.10/24 dev lo && " : "";
        string[] command =
        [
            "unshare", "--net", "--mount", "--propagation", "private", "--kill-child", "--fork",
            "sh", "-c", $"mount -t tmpfs tmpfs /run && mkdir /run/netns && ip link set lo up && {address}exec dotnet \"$0\" </dev/null",
            assembly,
        ];
        string printed = inGuest
            ? Command.Run(sample.ToString(), TimeLimit * 10, Path.Combine(Package.Repository, "tests/tools/vm-run.sh"), ["--", .. command])
            : Command.Run(sample.ToString(), TimeLimit, command[0], command[1..]);
        if (sample.Output is { } expected)
        {
            AssertMatches(expected, printed);
        }
    }

    /// <summary>Line by line; <c>*</c> stands for anything within its line, blanks at the end of a line do not count.</summary>
    internal static void AssertMatches(string expected, string printed)
    {
        string[] wanted = Lines(expected);
        string[] got = Lines(printed);
        Assert.That(got, Has.Length.EqualTo(wanted.Length), $"the README says:\n{expected}\nthe program printed:\n{printed}");
        for (int i = 0; i < wanted.Length; i++)
        {
            Assert.That(got[i], Does.Match($"^{Regex.Escape(wanted[i]).Replace("\\*", ".*", StringComparison.Ordinal)}$"), $"line {i + 1}");
        }
    }

    private static string[] Lines(string text) => [.. text.TrimEnd().Split('\n').Select(line => line.TrimEnd())];

    private static void Build(ReadmeSample sample, string folder)
    {
        using (FileStream assembly = File.Create(Path.Combine(folder, "Sample.dll")))
        {
            var result = SampleCompiler.Compile(sample.Code).Emit(assembly);
            Assert.That(result.Success, Is.True, string.Join('\n', result.Diagnostics));
        }

        // Tmds.LibC has a file for each architecture, in folders of their own.
        foreach (string assembly in Directory.EnumerateFiles(AppContext.BaseDirectory, "*.dll").Prepend(typeof(Tmds.Linux.LibC).Assembly.Location).DistinctBy(Path.GetFileName))
        {
            File.CreateSymbolicLink(Path.Combine(folder, Path.GetFileName(assembly)), assembly);
        }

        File.WriteAllText(Path.Combine(folder, "Sample.runtimeconfig.json"), $$"""
            {
              "runtimeOptions": {
                "framework": { "name": "Microsoft.AspNetCore.App", "version": "{{Environment.Version}}" },
                "configProperties": { "System.Globalization.Invariant": true }
              }
            }
            """);
    }
}
