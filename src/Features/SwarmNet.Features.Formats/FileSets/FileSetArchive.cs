using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.FileSets;

/// <summary>
/// A file set as a stream. The manifest comes first, so a receiver checks the digest and the limits before it creates anything. Times
/// are outside the digest, because a fresh clone has the same content with other times.
/// <code>
/// manifest's length (8 bytes) | manifest | for each regular file: time of modification in Unix seconds (8 bytes), content
/// </code>
/// Numbers are big-endian. In a client's upload, the lowest time stands for a file whose content comes from an earlier set.
/// </summary>
internal static class FileSetArchive
{
    public const long MaxBytes =
        sizeof(long) + FileManifests.MaxManifestBytes + (FileManifests.MaxEntries * sizeof(long)) + FileManifests.MaxContentBytes;

    public const long Borrowed = long.MinValue;

    public static long SizeOf(FileManifest manifest) =>
        sizeof(long) + manifest.CalculateSize() + FilesOf(manifest).Sum(entry => sizeof(long) + entry.SizeBytes);

    /// <param name="manifest">What to write.</param>
    /// <param name="root">The file or folder that the manifest describes.</param>
    /// <param name="archive">Where it goes.</param>
    /// <param name="borrowed">The files that the receiver takes from an earlier set.</param>
    /// <exception cref="InvalidDataException">A file differs from its entry.</exception>
    public static void Write(FileManifest manifest, string root, Stream archive, IReadOnlySet<string>? borrowed = null)
    {
        WriteNumber(archive, manifest.CalculateSize());
        archive.Write(manifest.ToByteArray());
        foreach (var entry in FilesOf(manifest))
        {
            if (borrowed?.Contains(entry.Path) == true)
            {
                WriteNumber(archive, Borrowed);
                continue;
            }

            // An empty entry may stand for data, which is not read.
            var path = Path.Join(root, entry.Path);
            WriteNumber(archive, LocalFiles.Current.StatusOf(path)?.ModifiedSeconds ?? 0);
            using var content = entry.SizeBytes > 0 ? LocalFiles.Current.OpenRead(path) : Stream.Null;
            Copy(content, archive, entry);
        }
    }

    /// <exception cref="InvalidDataException">The archive has another manifest, or a malformed one.</exception>
    public static FileManifest ReadManifest(Stream archive, string digest)
    {
        var length = ReadNumber(archive);
        var bytes = new byte[length is >= 0 and <= FileManifests.MaxManifestBytes ? length : 0];
        archive.ReadExactly(bytes);
        return FileManifests.DigestOf(bytes) == digest
            ? FileManifests.Parse(bytes)
            : throw new InvalidDataException($"the list of files does not have the digest {digest}");
    }

    private static IEnumerable<FileEntry> FilesOf(FileManifest manifest) => manifest.Entries.Where(entry => entry.Kind == Kind.File);

    public static void Copy(Stream source, Stream target, FileEntry entry)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[Math.Min(entry.SizeBytes, 64 << 10)];
        for (var left = entry.SizeBytes; left > 0;)
        {
            var count = source.Read(buffer, 0, (int)Math.Min(left, buffer.Length));
            hash.AppendData(buffer, 0, count);
            target.Write(buffer, 0, count);
            left = count == 0 ? 0 : left - count;
        }

        if (!entry.Sha256.Span.SequenceEqual(hash.GetHashAndReset()))
        {
            throw new InvalidDataException($"the content of ./{Wording.Plain(entry.Path)} differs from the list of files");
        }
    }

    public static void WriteNumber(Stream stream, long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        stream.Write(bytes);
    }

    public static long ReadNumber(Stream stream)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        stream.ReadExactly(bytes);
        return BinaryPrimitives.ReadInt64BigEndian(bytes);
    }
}
