using System.Collections.Concurrent;
using System.Text;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Grammar;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Files as a clone on Linux would have them, on a file system without modes. Git's index has the executable bit. It also knows which
/// small files stand for symbolic links (<c>core.symlinks=false</c>). Each repository is asked once.
/// </summary>
internal sealed class GitFiles : PortableFiles
{
    private const string GitLink = "120000";
    private const string GitExecutable = "100755";
    private const int MaxLinkBytes = 4096;

    private readonly ConcurrentDictionary<string, string?> _repositories = new(LocalPath.Comparer);
    private readonly ConcurrentDictionary<string, Dictionary<string, string>> _indexes = new(LocalPath.Comparer);

    public override string? ReadLink(string path)
    {
        if (base.ReadLink(path) is { } target)
        {
            return target;
        }

        var mayStandForLink = new FileInfo(path) is { Exists: true, Length: > 0 and < MaxLinkBytes };
        return mayStandForLink && GitModeOf(path) == GitLink ? File.ReadAllText(path) : null;
    }

    public override string? FinalTarget(string link) =>
        ProjectPath.Resolve(link, this) is var target && Path.Exists(target) ? target : null;

    /// <summary>A warning for each script that Linux cannot start, because it takes the CR for a part of the interpreter's name.</summary>
    public IEnumerable<string> LineEndWarnings(string folder, IEnumerable<string> paths) =>
        from path in paths.Select(path => LocalPath.Join(folder, path))
        where File.Exists(path) && FirstLineOf(path) is [.., '\r'] line
            && (line.StartsWith("#!", StringComparison.Ordinal) || Path.GetExtension(path) == ".sh")
        select $"warning: the script {path} has CRLF line ends, so it fails on Linux: " + (GitModeOf(path) is null
            ? "save it with LF"
            : $"add \"{Path.GetFileName(path)} text eol=lf\" to .gitattributes, and save it with LF");

    /// <summary>A file that git does not track is executable if it is a script or a program for Linux.</summary>
    protected override int ModeOf(FileSystemInfo file)
    {
        if (file is DirectoryInfo)
        {
            return FileStatus.Folder | ExecutableMode;
        }

        var isExecutable = GitModeOf(file.FullName) is { } mode
            ? mode == GitExecutable
            : FirstLineOf(file.FullName) is ['#', '!', ..] or ['\u007F', 'E', 'L', 'F', ..];
        return FileStatus.Regular | (isExecutable ? ExecutableMode : PlainMode);
    }

    private static Dictionary<string, string> ReadIndex(string top)
    {
        var lines = new GitCommand(top).Fields("ls-files", "-z", "--stage") ?? throw new CliException(
            $"only git knows which files in {top} are executable or links, and it failed: install it, and try `git ls-files` there");
        var modes = new Dictionary<string, string>(LocalPath.Comparer);
        foreach (var parts in lines.Select(line => line.Split('\t', 2)))
        {
            modes[LocalPath.Join(top, parts[1])] = parts[0].Split(' ')[0];
        }

        return modes;
    }

    private string? GitModeOf(string path)
    {
        var full = LocalPath.Full(path);
        var top = _repositories.GetOrAdd(LocalPath.Parent(full) ?? full, GitRepository.TopOf);
        return top is null ? null : _indexes.GetOrAdd(top, ReadIndex).GetValueOrDefault(full);
    }

    private string FirstLineOf(string path)
    {
        try
        {
            using var file = OpenRead(path);
            Span<byte> start = stackalloc byte[256];
            return Encoding.Latin1.GetString(start[..file.Read(start)]).Split('\n')[0];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // It may be ignored. If its content is needed, reading that reports the failure.
            return "";
        }
    }
}
