using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Images;

/// <summary>
/// A layer with <c>tmp/x</c> and no entry for <c>tmp/</c> must not change the owner and mode of <c>/tmp</c>, but overlayfs shows those of
/// the highest layer. Layers are shared between images, so the correction is one more layer per image, which has only directories.
/// </summary>
/// <param name="folders">The image's unpacked layers, lowest first.</param>
/// <param name="implied">For each of them, the directories without an entry.</param>
internal sealed class ImpliedDirectories(string[] folders, HashSet<string>[] implied)
{
    /// <summary>The directories of the correcting layer, parents first, each with the one whose metadata it gets. Usually none.</summary>
    public SortedDictionary<string, string> Plan()
    {
        var plan = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var image = new LayerView(folders);
        foreach (var path in implied.Skip(1).SelectMany(paths => paths).Distinct(StringComparer.Ordinal))
        {
            if (Source(path) is { } source && !HasSameMetadata(source, image.Locate(path)!))
            {
                var directory = path;
                while (directory != "/" && plan.TryAdd(directory, Source(directory)!))
                {
                    directory = Path.GetDirectoryName(directory)!;
                }
            }
        }

        return plan;
    }

    /// <summary>Creates the planned directories in an empty folder.</summary>
    public static void Write(SortedDictionary<string, string> plan, string folder)
    {
        foreach (var (path, source) in plan.Reverse())
        {
            var status = FileNodes.TryGetStatus(source)!.Value;
            var mode = (ushort)(status.stx_mode & 0xFFF);
            FileNodes.CreateDirectory(folder + path);
            LayerUnpacker.SetMetadata(folder + path, status.stx_uid, status.stx_gid, mode, ArchivedAttributes.Read(source));
            FileNodes.ChangeTimes(folder + path, DateTimeOffset.FromUnixTimeSeconds(status.stx_mtime.tv_sec));
        }
    }

    private static bool HasSameMetadata(string source, string shown)
    {
        var (one, other) = (FileNodes.TryGetStatus(source)!.Value, FileNodes.TryGetStatus(shown)!.Value);
        return source == shown || (one.stx_mode == other.stx_mode && one.stx_uid == other.stx_uid && one.stx_gid == other.stx_gid
            && ArchivedAttributes.Read(source).Count == 0);
    }

    /// <summary>The highest copy of a directory that has an entry, or else the lowest; null when the image has no such directory.</summary>
    private string? Source(string path)
    {
        string? source = null;
        var above = folders.Length;
        while (new LayerView(folders[..above]).Locate(path) is { } copy && S_ISDIR(FileNodes.TryGetStatus(copy)!.Value.stx_mode))
        {
            source = copy;
            above = Array.LastIndexOf(folders, copy[..^path.Length], above - 1);
            if (!implied[above].Contains(path))
            {
                break;
            }
        }

        return source;
    }
}
