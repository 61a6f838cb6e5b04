using System.Diagnostics;
using System.Formats.Tar;

namespace SwarmNet.Docs.Tests;

/// <summary>The docs and packages of the latest release, from the git history.</summary>
internal static class Release
{
    internal const string Commit = "6c1d81f0";

    private const string SamplesFolder = "docs/samples/";

    // Texts by their path in the repository. It is empty in a clone that lacks the release.
    private static readonly SortedDictionary<string, string> s_files = ReadFiles();

    /// <summary>The packages' READMEs, and the pages of the manual that are about the packages or have C# code.</summary>
    internal static IEnumerable<(string Path, string Text)> Pages => Readmes.Concat(s_files
        .Where(file => file.Key.EndsWith(".md", StringComparison.Ordinal) && !file.Key.StartsWith("src/", StringComparison.Ordinal))
        .Where(file => file.Key == "docs/guides/libraries.md" || file.Value.Contains("```csharp", StringComparison.Ordinal))
        .Select(file => (file.Key, file.Value)));

    internal static IEnumerable<(string Path, string Text)> Readmes =>
        Projects.Select(project => $"{Path.GetDirectoryName(project)}/README.md").Select(path => (path, s_files[path]));

    /// <summary>The files of <c>docs/samples</c>, with paths relative to that folder.</summary>
    internal static IEnumerable<(string Path, string Text)> Samples => s_files
        .Where(file => file.Key.StartsWith(SamplesFolder, StringComparison.Ordinal))
        .Select(file => (file.Key[SamplesFolder.Length..], file.Value));

    private static IEnumerable<string> Projects => s_files
        .Where(file => file.Key.EndsWith(".csproj", StringComparison.Ordinal))
        .Where(file => Package.IsLibrary(file.Value)).Select(file => file.Key);

    /// <summary>Skips the test in a clone that lacks the release.</summary>
    internal static void Require()
    {
        if (s_files.Count == 0)
        {
            Assert.Ignore($"This clone lacks the release {Commit}. Fetch the whole history: git fetch --unshallow");
        }
    }

    /// <summary>Builds the packages' reference assemblies, unless an earlier run has, and returns their paths.</summary>
    internal static string[] BuildAssemblies()
    {
        Command.Run(
            $"The build of release {Commit}",
            TimeSpan.FromMinutes(20),
            Path.Combine(Package.Repository, "scripts", "api-baseline.sh"),
            [Commit, .. Projects.Select(project => Path.GetFileNameWithoutExtension(project))]);
        return Directory.GetFiles(Path.Combine(Package.Repository, "artifacts", "api", Commit), "*.dll");
    }

    private static SortedDictionary<string, string> ReadFiles()
    {
        SortedDictionary<string, string> files = new(StringComparer.Ordinal);
        if (!Path.Exists(Path.Combine(Package.Repository, ".git")))
        {
            return files;
        }

        string[] paths = ["README.md", "docs/*.md", SamplesFolder, "src/*.md", "src/*.csproj"];
        string[] arguments = ["-C", Package.Repository, "archive", Commit, .. paths];
        using var git = Process.Start(new ProcessStartInfo("git", arguments) { RedirectStandardOutput = true })!;
        using var archive = new MemoryStream();
        git.StandardOutput.BaseStream.CopyTo(archive);
        git.WaitForExit();
        archive.Position = 0;
        using var reader = new TarReader(archive);
        while (git.ExitCode == 0 && reader.GetNextEntry() is { } entry)
        {
            if (entry is { EntryType: TarEntryType.RegularFile, DataStream: { } data })
            {
                using var text = new StreamReader(data, leaveOpen: true);
                files[entry.Name] = text.ReadToEnd();
            }
        }

        return files;
    }
}
