using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Cli.CommandLine;

/// <summary>
/// Writes to a path that a user has named. A regular file appears whole or not at all, and only its owner may read it. A link is followed,
/// a device or a pipe is written to as it is, and <c>-</c> or no path is standard output.
/// </summary>
internal static class OutputFile
{
    /// <summary>Whether the path leads to standard output, where the command must then print nothing else.</summary>
    public static bool IsStandardOutput(CliContext context, string path) => path.Length == 0
        || (path == "-" && !context.IsDocker)
        || (IsLink(path) && Resolve(path) is { } target && target == FileNodes.TryReadLink("/proc/self/fd/1"));

    public static void Write(CliContext context, string path, Action<Stream> write)
    {
        if (IsStandardOutput(context, path))
        {
            context.Flush();
            using var output = context.OpenOutput(false);
            write(output);
            return;
        }

        // A link to nothing, to a pipe or to a deleted file has no target that could be replaced.
        var target = !IsLink(path) ? path : Resolve(path) is ['/', ..] real && File.Exists(real) ? real : null;
        if (target is null || (FileNodes.TryGetStatus(target) is { } there && !S_ISREG(there.stx_mode)))
        {
            using var output = Open(path, FileMode.OpenOrCreate);
            write(output);
            return;
        }

        var aside = $"{target}.{Path.GetRandomFileName()}.tmp";
        try
        {
            using (var output = Open(aside, FileMode.CreateNew))
            {
                write(output);
                output.Flush(flushToDisk: true);
            }

            DurableFile.Rename(aside, target);
        }
        catch when (File.Exists(aside))
        {
            File.Delete(aside);
            throw;
        }
    }

    private static FileStream Open(string path, FileMode mode) => new(path, new FileStreamOptions
    {
        Mode = mode,
        Access = FileAccess.Write,
        Share = FileShare.ReadWrite,
        UnixCreateMode = DurableFile.Secret,
    });

    private static bool IsLink(string path) => FileNodes.TryGetStatus(path) is { } status && S_ISLNK(status.stx_mode);

    /// <summary>The kernel follows the links, so that its protection of links in shared folders applies. Null if it cannot.</summary>
    private static string? Resolve(string path)
    {
        try
        {
            using var file = FileDescriptor.Open(path, O_PATH);
            return FileNodes.TryReadLink($"/proc/self/fd/{file.Number}");
        }
        catch (LinuxException)
        {
            return null;
        }
    }
}
