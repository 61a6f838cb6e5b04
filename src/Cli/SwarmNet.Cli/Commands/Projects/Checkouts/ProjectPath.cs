using SwarmNet.Cli.CommandLine;
using SwarmNet.Grammar;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Paths as they are named relative to a project's folder: <c>.</c>, <c>./data/db</c> or <c>../shared</c>.</summary>
internal static class ProjectPath
{
    /// <summary>The path of a mount's source. Links on the way are resolved, so that two spellings of one folder are one path.</summary>
    /// <exception cref="CliException">A link leads out of the project, as one in a cloned repository could lead to any file.</exception>
    public static string Of(string folder, string source, string position)
    {
        var written = Relative(folder, Path.TrimEndingDirectorySeparator(LocalPath.Full(source)));
        var real = Resolve(folder);
        var resolved = Resolve(LocalPath.Full(written, real));
        var path = Relative(real, resolved);
        return path == written || path.Split('/')[0] == "."
            ? path
            : throw new CliException($"{position}: a link leads from {written} out of the project, to {resolved}: "
                + "write that path into the file, as a relative one to take it along, or as an absolute one for a host's own");
    }

    /// <summary>Where a path is on this machine.</summary>
    public static string Locate(string folder, string path) => LocalPath.Full(path, Resolve(folder));

    /// <summary>The rest of a path below another, which is empty if both are the same. Null if it is not within the other.</summary>
    public static string? Below(string folder, string path, string other)
    {
        var (inner, outer) = (LocalPath.Full(path, folder), LocalPath.Full(other, folder).TrimEnd('/'));
        return inner == outer ? "" : inner.StartsWith(outer + "/", StringComparison.Ordinal) ? inner[(outer.Length + 1)..] : null;
    }

    /// <summary>An absolute path without links. Its end need not exist.</summary>
    public static string Resolve(string path, LocalFiles? files = null)
    {
        const int MaxLinks = 40;
        var (done, todo, links) = ("/", new Stack<string>(), 0);
        Follow(LocalPath.Normal(path));
        while (todo.TryPop(out var name))
        {
            var next = LocalPath.Full(LocalPath.Join(done, name));
            if ((files ?? SourceFiles.Current).ReadLink(next) is not { } target)
            {
                done = next;
                continue;
            }

            Follow(++links <= MaxLinks ? target : throw new CliException($"{path} has too many links"));
        }

        return done;

        void Follow(string way)
        {
            var root = way[..Path.GetPathRoot(way.AsSpan()).Length];
            done = root.Length > 0 ? root : done;
            way[root.Length..].Split('/').Reverse().ToList().ForEach(todo.Push);
        }
    }

    private static string Relative(string folder, string path) =>
        LocalPath.Relative(folder, path) is var relative && relative.Split('/')[0] is "." or ".." ? relative : "./" + relative;
}
