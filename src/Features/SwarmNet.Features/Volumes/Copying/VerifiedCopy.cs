using System.IO.Hashing;
using System.Runtime.InteropServices;
using SwarmNet.Linux;
using Listing = System.Collections.Generic.Dictionary<string, SwarmNet.Features.Volumes.Copying.FileStatus>;

namespace SwarmNet.Features.Volumes.Copying;

/// <summary>
/// Makes a folder equal to another with rsync, and compares the two byte by byte. rsync trusts sizes and modification times, which a
/// program can keep while it changes a file. So each comparison is recorded with the inodes and change times of both files, and a later
/// pass copies and compares exactly the entries that have no such record. A pass can be killed at any point.
/// </summary>
/// <param name="source">The folder to read.</param>
/// <param name="target">A folder that nothing else uses. Whatever the source lacks is deleted from it.</param>
/// <param name="recordFile">Where the comparisons are recorded.</param>
internal sealed class VerifiedCopy(string source, string target, string recordFile)
{
    private const int BufferBytes = 256 << 10;

    // rsync(1)
    private const int PartialTransfer = 23;
    private const int SourceVanished = 24;

    // ACLs are compared as extended attributes. SELinux labels are the host's to assign.
    private const string HostLabel = "security.selinux";

    // XFS lists each ACL a second time, in its own format.
    private const string XfsAclPrefix = "trusted.SGI_ACL_";

    private readonly byte[] _buffer = new byte[2 * BufferBytes];

    /// <summary>rsync and its options. Given twice, --xattrs also copies the attributes that rsync's own --fake-super keeps.</summary>
    public static IReadOnlyList<string> Command { get; } =
    [
        "rsync", "--archive", "--hard-links", "--acls", "-XX", "--sparse", "--numeric-ids", "--delete", "--modify-window=-1",
        "--filter=-x system.*", $"--filter=-x {HostLabel}", $"--filter=-x {XfsAclPrefix}*",
    ];

    /// <summary>A file that changed this shortly before a pass could change again within the resolution of its change time.</summary>
    public TimeSpan Margin { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// One pass. Unless <paramref name="isLive"/>, the target is equal and on disk, or this throws <see cref="CopyException"/>.
    /// </summary>
    /// <returns>The size of the files that were copied.</returns>
    public long Run(bool isLive)
    {
        Directory.CreateDirectory(target);
        Directory.CreateDirectory(Path.GetDirectoryName(recordFile)!);

        // An rsync that has outlived a killed command still holds the lock.
        Locked(["true"]);
        var settledNs = (DateTime.UtcNow - Margin - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        var writers = OpenWriters.Find();
        if (isLive)
        {
            // A write through a memory mapping updates the change time only if its page was clean.
            DurableFile.SyncTree(source);
        }

        var (originals, copies, known) = (FileListing.Of(source, isLive), FileListing.Of(target, isLive: false), ReadRecords());
        if (copies.Count == originals.Count && copies.Keys.All(IsKnown))
        {
            return 0;
        }

        using var sync = new TreeSync(target);
        Replace(copies, IsKnown, isLive);
        copies = FileListing.Of(target, isLive: false);
        var bytes = originals.Where(entry => entry.Value.IsRegular && !IsKnown(entry.Key)).Sum(entry => entry.Value.Size);
        var equal = originals.Keys.Where(path => IsKnown(path) || IsEqual(path, originals[path], copies, isLive)).ToList();
        if (!isLive && FindDifference(originals, copies, equal) is { } difference)
        {
            throw new CopyException(
                $"The copy of {source}{difference} differs from it. Stop what still writes there, and run the command again.");
        }

        // What rsync cannot reproduce must show while Docker still runs. Unlike contents, metadata cannot change unnoticed.
        if (isLive && originals.Keys.Except(equal).FirstOrDefault(path => originals[path].ChangedNs < settledNs
            && copies.TryGetValue(path, out var copy) && !HasSameMetadata(path, originals[path], copy, isLive)
            && FileListing.StatusOf(source + path) == originals[path]) is { } lost)
        {
            throw new CopyException(
                $"The owner, mode or attributes of {source}{lost} are not kept in {target}. "
                + "Give the data root a file system that keeps them.");
        }

        sync.Flush();
        var records = equal.Where(path => originals[path].ChangedNs < settledNs && !writers.MayWriteDirectly(originals[path]))
            .Select(path => Record(path, originals[path], copies[path]));
        DurableFile.Replace(recordFile, MemoryMarshal.AsBytes<UInt128>(records.ToArray()), DurableFile.Secret);
        return bytes;

        bool IsKnown(string path) => IsRecorded(path, originals, copies, known);
    }

    /// <summary>A digest of all that a copy keeps of a folder, which nothing may change meanwhile. It reads every file.</summary>
    public static string DigestOf(string folder, CancellationToken cancellationToken) =>
        DigestOf(folder, FileListing.Of(folder, isLive: false), cancellationToken);

    /// <inheritdoc cref="DigestOf(string, CancellationToken)"/>
    public static string DigestOf(string folder, Listing listing, CancellationToken cancellationToken)
    {
        var (hash, buffer, links) = (new XxHash128(), new byte[BufferBytes], new Dictionary<(long, ulong), string>());
        foreach (var (path, status) in listing.OrderBy(entry => entry.Key, StringComparer.Ordinal))
        {
            var isFirst = status.IsRegular && links.TryAdd(status.Id, path);
            var link = status.IsRegular ? $"{status.Size} {links[status.Id]}" : FileNodes.TryReadLink(folder + path);
            var entry = $"{path}\0{(status.Mode, status.Owner, status.Group, status.ModifiedSeconds, status.Special)}\0{link}\0";
            hash.Append(MemoryMarshal.AsBytes((entry + string.Join('\0', Attributes(folder + path))).AsSpan()));
            using var file = isFirst ? FileNodes.OpenRead(folder + path) : null;

            // Holes need not be in the same places in both copies, so blocks of zeros do not count.
            for (long at = 0; file is not null && SparseFile.FindData(file.SafeFileHandle, at) is { } data; at += BufferBytes)
            {
                cancellationToken.ThrowIfCancellationRequested();
                at = data - (data % BufferBytes);
                if (buffer.AsSpan(0, RandomAccess.Read(file.SafeFileHandle, buffer, at)) is var block && block.ContainsAnyExcept((byte)0))
                {
                    hash.Append(BitConverter.GetBytes(at));
                    hash.Append(block);
                }
            }
        }

        return Convert.ToHexStringLower(hash.GetCurrentHash());
    }

    /// <summary>The extended attributes that a copy keeps, in order.</summary>
    public static IEnumerable<string> AttributeNames(string path) => FileNodes.ListAttributes(path)
        .Where(name => name != HostLabel && !name.StartsWith(XfsAclPrefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal);

    private static bool IsRecorded(string path, Listing originals, Listing copies, HashSet<UInt128> known) =>
        originals.TryGetValue(path, out var original) && copies.TryGetValue(path, out var copy)
            && known.Contains(Record(path, original, copy));

    private static (int Code, string Errors) Unconfined(string[] command)
    {
        var (code, errors) = ChildProgram.RunAsync(
            new(command[0], command[1..]),
            reason => new CopyException($"Copying a volume needs flock, of the package util-linux: {reason}"),
            CancellationToken.None).GetAwaiter().GetResult();
        return (code, errors.Beginning);
    }

    private static UInt128 Record(string path, FileStatus original, FileStatus copy)
    {
        ReadOnlySpan<long> numbers = [(long)original.Id.Inode, original.ChangedNs, original.Size, (long)copy.Id.Inode, copy.ChangedNs];
        return XxHash128.HashToUInt128([.. MemoryMarshal.AsBytes(numbers), .. MemoryMarshal.AsBytes(path.AsSpan())]);
    }

    private static IEnumerable<string> Attributes(string path) =>
        AttributeNames(path).Select(name => $"{name}={Convert.ToHexString(FileNodes.TryGetAttribute(path, name) ?? [])}");

    private HashSet<UInt128> ReadRecords() =>
        File.Exists(recordFile) ? [.. MemoryMarshal.Cast<byte, UInt128>(File.ReadAllBytes(recordFile))] : [];

    /// <summary>An entry that differs, is left over, has lost a hard link, or has changed during the pass.</summary>
    private string? FindDifference(Listing originals, Listing copies, List<string> equal) =>
        originals.Keys.Concat(copies.Keys).Except(equal).FirstOrDefault()
        ?? originals.Where(entry => entry.Value.IsRegular).GroupBy(entry => entry.Value.Id, entry => entry.Key)
            .FirstOrDefault(links => links.Any(path => copies[path].Id != copies[links.First()].Id))?.First()
        ?? FindChange(originals);

    private string? FindChange(Listing originals) => FileListing.Of(source, isLive: false)
        .FirstOrDefault(entry => entry.Value.ChangedNs != originals.GetValueOrDefault(entry.Key).ChangedNs).Key;

    private bool IsEqual(string path, FileStatus original, Listing copies, bool isLive)
    {
        try
        {
            return copies.TryGetValue(path, out var copy) && HasSameMetadata(path, original, copy, isLive)
                && (original.IsRegular ? original.Size == copy.Size && HasSameBytes(path, original.Size)
                    : FileNodes.TryReadLink(source + path) == FileNodes.TryReadLink(target + path));
        }
        catch (LinuxException e) when (isLive && e.Errno is Errno.ENOENT or Errno.ENOTDIR or Errno.ELOOP)
        {
            return false;
        }
    }

    private bool HasSameMetadata(string path, FileStatus original, FileStatus copy, bool isLive)
    {
        try
        {
            return (original.Mode, original.Owner, original.Group, original.ModifiedSeconds, original.Special)
                    == (copy.Mode, copy.Owner, copy.Group, copy.ModifiedSeconds, copy.Special)
                && Attributes(source + path).SequenceEqual(Attributes(target + path));
        }
        catch (LinuxException e) when (isLive && e.Errno is Errno.ENOENT or Errno.ENOTDIR or Errno.ELOOP)
        {
            return false;
        }
    }

    private bool HasSameBytes(string path, long size)
    {
        using FileStream one = FileNodes.OpenRead(source + path), other = FileNodes.OpenRead(target + path);
        var (first, second) = (one.SafeFileHandle, other.SafeFileHandle);

        // Only what is a hole in both files is skipped.
        for (long at = 0; (at = Math.Min(SparseFile.FindData(first, at) ?? size, SparseFile.FindData(second, at) ?? size)) < size;)
        {
            var count = RandomAccess.Read(first, _buffer.AsSpan(0, BufferBytes), at);
            var copied = _buffer.AsSpan(BufferBytes, count);
            if (count == 0 || RandomAccess.Read(second, copied, at) != count || !copied.SequenceEqual(_buffer.AsSpan(0, count)))
            {
                return false;
            }

            at += count;
        }

        return true;
    }

    /// <summary>Removes the copies that have no record, so that rsync cannot take them for equal, and copies what is missing.</summary>
    private void Replace(Listing copies, Func<string, bool> isKnown, bool isLive)
    {
        copies.Keys.Where(path => !isKnown(path) && !copies[path].IsFolder).ToList().ForEach(path => FileTree.Remove(target + path));
        for (var attempt = 1; ; attempt++)
        {
            var (code, errors) = Locked([.. Command, source + "/", target + "/"]);
            if (code == 0 || (isLive && code == SourceVanished))
            {
                return;
            }

            // A live file can shrink while it is read. An error that stays must show before Docker is stopped.
            if (!isLive || code != PartialTransfer || attempt == 3)
            {
                throw new CopyException($"{source} could not be copied to {target}: {string.Join(' ', errors.Split('\n').Take(2))}");
            }
        }
    }

    private (int Code, string Errors) Locked(string[] command) => Unconfined(["flock", Path.GetDirectoryName(recordFile)!, .. command]);
}
