using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Grammar;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands;

/// <summary>The files that a command sends to Linux.</summary>
internal static class SourceFiles
{
    public static LocalFiles Current { get; } = OperatingSystem.IsWindows() ? new GitFiles() : LocalFiles.Current;

    /// <summary>The path to open for a file's content. The system does not follow the links that only git knows.</summary>
    public static string Followed(string path) => Current is GitFiles ? ProjectPath.Resolve(LocalPath.Full(path)) : path;

    /// <inheritdoc cref="GitFiles.LineEndWarnings"/>
    public static List<string> LineEndWarnings(string folder, Func<IEnumerable<string>> paths) =>
        Current is GitFiles files ? [.. files.LineEndWarnings(folder, paths())] : [];
}
