using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;
using FileStatus = SwarmNet.Features.Volumes.Copying.FileStatus;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>How a volume's file compares with the files of the same name in an image.</summary>
internal enum Likeness
{
    /// <summary>Only the volume has its content.</summary>
    Own,

    /// <summary>The image has its content, but it tells nothing of a release: it is empty, half copied, or as the volume got it.</summary>
    Redundant,

    /// <summary>A task has copied it from another folder of the image.</summary>
    Copy,
}

/// <summary>Recognizes the files that an entrypoint has copied from its image, by their names and contents. Its methods block.</summary>
internal sealed class CopiedFiles(ImageFolder image, PlaceFolder volume)
{
    private const int ChunkBytes = 64 << 10;

    // Keeps a name such as index.js from costing a comparison with each of thousands of files.
    private const int MaxCandidates = 16;

    private readonly byte[] _own = new byte[ChunkBytes];
    private readonly byte[] _original = new byte[ChunkBytes];

    private ILookup<string, Original> Originals => field ??= image.Tree.Layers
        .SelectMany(layer => FileListing.Walk(layer, isLive: false).Where(file => file.Status.IsRegular || file.Status.IsLink)
            .Select(file => new Original(layer, file.Path, file.Status.Size, file.Status.IsLink)))
        .ToLookup(file => Path.GetFileName(file.Path), StringComparer.Ordinal);

    /// <param name="path">Below the volume, with a slash at its start.</param>
    /// <param name="status">As it was listed.</param>
    public Likeness Compare(string path, FileStatus status)
    {
        var candidates = Originals[Path.GetFileName(path)].Where(one => one.Size >= status.Size)
            .OrderBy(one => (!one.Path.EndsWith(path, StringComparison.Ordinal), one.Size, !image.Contains(one.Path))).Take(MaxCandidates);
        foreach (var original in candidates.Where(one => image.Tree.Locate(one.Path) == one.Source))
        {
            if (Begins(original, path, status))
            {
                var isTelling = status.Size > 0 && status.Size == original.Size && !image.Contains(original.Path);
                return isTelling ? Likeness.Copy : Likeness.Redundant;
            }
        }

        return Likeness.Own;
    }

    /// <summary>Whether the image's file begins with all that the volume's has. A task may still be copying the rest.</summary>
    private bool Begins(Original original, string path, FileStatus listed)
    {
        using var file = volume.Find(path[1..]);
        if (file is null || (listed.IsRegular && file.Status.stx_size == 0))
        {
            return file is not null;
        }

        if (original.IsLink || !S_ISREG(file.Status.stx_mode))
        {
            return original.IsLink && PlaceFolder.Describe(file, "")?.LinkTarget == FileNodes.TryReadLink(original.Source);
        }

        using var own = File.OpenRead(file.Path);
        using var source = FileNodes.OpenRead(original.Source);
        while (own.Read(_own) is > 0 and var count)
        {
            if (source.ReadAtLeast(_original.AsSpan(0, count), count, throwOnEndOfStream: false) < count
                || !_own.AsSpan(0, count).SequenceEqual(_original.AsSpan(0, count)))
            {
                return false;
            }
        }

        return true;
    }

    private readonly record struct Original(string Layer, string Path, long Size, bool IsLink)
    {
        public string Source => Layer + Path;
    }
}
