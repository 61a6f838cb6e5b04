using System.Security.Cryptography;
using Google.Protobuf;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.FileSets;

/// <summary>
/// The limits of a <see cref="FileManifest"/>, its digest, and its entries. Their paths are relative, and "" is the root.
/// </summary>
internal static class FileManifests
{
    public const int MaxEntries = 50_000;
    public const long MaxContentBytes = 1L << 30;
    public const int MaxManifestBytes = 5 << 20;
    public const int MaxPathLength = 1024;

    /// <summary>The mode of a folder that Docker makes for a mount: 0755.</summary>
    public const uint FolderMode = 0b111_101_101;

    private const uint ModeBits = 0xFFF;

    public static string DigestOf(FileManifest manifest) => DigestOf(manifest.ToByteArray());

    public static string DigestOf(byte[] manifest) => "sha256:" + Convert.ToHexStringLower(SHA256.HashData(manifest));

    /// <summary>Reads a manifest whose entries can be created in their order without following a link.</summary>
    /// <exception cref="InvalidDataException">It is no such manifest, or it is above a limit.</exception>
    public static FileManifest Parse(byte[] bytes)
    {
        try
        {
            var manifest = FileManifest.Parser.ParseFrom(bytes);
            return Flaw(manifest) is { } flaw ? throw new InvalidDataException($"the list of files is refused: {flaw}") : manifest;
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("the list of files is unreadable", e);
        }
    }

    /// <summary>Why nodes would refuse the manifest; null if they accept it.</summary>
    public static string? Flaw(FileManifest manifest)
    {
        if (manifest.Entries.Count + manifest.KeptPaths.Count > MaxEntries || manifest.CalculateSize() > MaxManifestBytes)
        {
            return $"it has more than {MaxEntries} files, or their list has more than {Wording.Bytes(MaxManifestBytes)}";
        }

        if (manifest.Entries is not [{ Path: "", Kind: Kind.File or Kind.Folder }, ..])
        {
            return "it is neither a file nor a folder";
        }

        var (kinds, total) = (new Dictionary<string, Kind>(), 0L);
        foreach (var entry in manifest.Entries)
        {
            var hasFolder = entry.Path == "" || (IsPlain(entry.Path) && kinds.GetValueOrDefault(ParentOf(entry.Path)) == Kind.Folder);
            if (!hasFolder || !kinds.TryAdd(entry.Path, entry.Kind) || !IsWellFormed(entry))
            {
                return $"the entry {Wording.Plain(entry.Path)} is malformed, or its path has more than {MaxPathLength} characters";
            }

            total += Math.Min(entry.SizeBytes, MaxContentBytes + 1);
        }

        return total > MaxContentBytes ? $"it has more than {Wording.Bytes(MaxContentBytes)}" : null;
    }

    /// <summary>The entry of a file as it is now. This reads the whole of a regular file.</summary>
    public static FileEntry Describe(FileStatus file, string path, Func<Stream> open)
    {
        var entry = DescribeEmpty(file, path);
        if (entry.Kind == Kind.File)
        {
            using var content = open();
            entry.Sha256 = ByteString.CopyFrom(SHA256.HashData(content));
            entry.SizeBytes = content.Position;
        }

        return entry;
    }

    /// <summary>The entry that a file would have without its content.</summary>
    public static FileEntry DescribeEmpty(FileStatus file, string path) => Emptied(new FileEntry
    {
        Path = path,
        Kind = file.IsFolder ? Kind.Folder : file.IsLink ? Kind.Link : file.IsRegular ? Kind.File : Kind.Special,
        Mode = file.Permissions,
        Uid = file.Uid,
        Gid = file.Gid,
        LinkTarget = file.LinkTarget ?? "",
    });

    public static FileEntry Emptied(FileEntry entry) =>
        entry.Kind == Kind.File ? new(entry) { SizeBytes = 0, Sha256 = ByteString.CopyFrom(SHA256.HashData([])) } : entry;

    public static bool HaveSameContent(FileEntry? one, FileEntry? other) =>
        (one?.Kind, one?.Sha256, one?.LinkTarget) == (other?.Kind, other?.Sha256, other?.LinkTarget);

    /// <summary>The path itself, and then each folder above it up to the root.</summary>
    public static IEnumerable<string> Ancestry(string path)
    {
        for (; path != ""; path = ParentOf(path))
        {
            yield return path;
        }

        yield return "";
    }

    public static string ParentOf(string path) => path[..Math.Max(path.LastIndexOf('/'), 0)];

    public static string Join(string folder, string name) => folder == "" || name == "" ? folder + name : $"{folder}/{name}";

    /// <summary>Whether a path is the other one, or below it.</summary>
    public static bool IsWithin(string path, string other) =>
        other == "" || path == other || path.StartsWith(other + "/", StringComparison.Ordinal);

    public static bool IsPlain(string path) => path.Length <= MaxPathLength && !path.Contains('\0', StringComparison.Ordinal)
        && path.Split('/').All(name => name is not ("" or "." or ".."));

    private static bool IsWellFormed(FileEntry entry) => entry.Mode <= ModeBits && entry.Kind switch
    {
        Kind.File => entry is { SizeBytes: >= 0, Sha256.Length: SHA256.HashSizeInBytes },
        Kind.Folder => entry.SizeBytes == 0,
        Kind.Link => entry is { SizeBytes: 0, LinkTarget.Length: > 0 } && !entry.LinkTarget.Contains('\0', StringComparison.Ordinal),
        _ => false,
    };
}
