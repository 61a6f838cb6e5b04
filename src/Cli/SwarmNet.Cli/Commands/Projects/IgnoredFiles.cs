using System.Diagnostics;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Features;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The files that git ignores, as git itself lists them.</summary>
/// <param name="folder">The project's folder.</param>
internal sealed class IgnoredFiles(string folder)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, HashSet<string>> _listed = [];

    /// <summary>The absolute paths of what is ignored in and around a path of the project. A folder stands for all that is in it.</summary>
    public HashSet<string> Around(string path)
    {
        var top = ProjectPath.Locate(folder, string.Join('/', path.Split('/').TakeWhile(name => name is "." or "..")));
        return _listed.GetValueOrDefault(top) ?? (_listed[top] = List(top));
    }

    private static HashSet<string> List(string top)
    {
        var lines = InRepository(top) ?? WithoutRepository(top);

        // git also lists a folder that is not ignored itself if all its files are.
        var parents = lines.Select(line => Path.GetDirectoryName(line.TrimEnd('/')) + "/").ToHashSet();
        return [.. lines.Where(line => !parents.Contains(line)).Select(line => Path.Join(top, line.TrimEnd('/')))];
    }

    /// <summary>Null if the folder is in no repository, or is ignored as a whole by one around it.</summary>
    private static string[]? InRepository(string top) => Ignored(top) is { } lines && !lines.Contains("./") ? lines : null;

    /// <summary>A project that was copied without its repository still has its <c>.gitignore</c> files.</summary>
    private static string[] WithoutRepository(string top)
    {
        var empty = Directory.CreateTempSubdirectory("swarm-up-");
        try
        {
            _ = Run(top, "init", "--quiet", "--bare", "--template=", empty.FullName);
            return Ignored(top, $"--git-dir={empty.FullName}", $"--work-tree={top}") ?? (File.Exists(Path.Join(top, ".gitignore"))
                ? throw new CliException($"git is needed to tell from {Path.Join(top, ".gitignore")} which files are data: install it")
                : []);
        }
        finally
        {
            empty.Delete(recursive: true);
        }
    }

    // A repository's own configuration can name a monitor for git to run.
    private static string[]? Ignored(string top, params string[] options) =>
        Run(top, [.. options, "-c", "core.fsmonitor=false", "ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"])
            ?.Split('\0', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Null if git is missing or fails.</summary>
    private static string? Run(string top, params string[] arguments)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        try
        {
            var start = new ProcessStartInfo("git", arguments) { WorkingDirectory = top };
            return ChildProgram.OutputOfAsync(start, reason => new CliException(reason), timeout.Token).GetAwaiter().GetResult();
        }
        catch (CliException)
        {
            return null;
        }
        catch (OperationCanceledException)
        {
            throw new CliException($"git did not list the ignored files of {top} within {s_timeout.TotalMinutes} minutes");
        }
    }
}
