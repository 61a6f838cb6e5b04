using System.ComponentModel;
using System.Diagnostics;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using SwarmNet.Linux;
using Listing = System.Collections.Generic.Dictionary<string, SwarmNet.Features.Migration.FileStatus>;

namespace SwarmNet.Features.Migration;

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

    // Given twice, --xattrs also copies the attributes that rsync's own --fake-super keeps.
    private static readonly string[] s_rsync =
    [
        "rsync", "--archive", "--hard-links", "--acls", "-XX", "--sparse", "--numeric-ids", "--delete", "--modify-window=-1",
        "--filter=-x system.*", $"--filter=-x {HostLabel}",
    ];

    private readonly byte[] _buffer = new byte[2 * BufferBytes];

    /// <summary>A file that changed this shortly before a pass could change again within the resolution of its change time.</summary>
    public TimeSpan Margin { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// One pass. Unless <paramref name="isLive"/>, the target is equal and on disk, or this throws <see cref="MigrationException"/>.
    /// </summary>
    /// <returns>The size of the files that were copied.</returns>
    public long Run(bool isLive)
    {
        Directory.CreateDirectory(target);
        Directory.CreateDirectory(Path.GetDirectoryName(recordFile)!);

        // An rsync that has outlived a killed command still holds the lock.
        Locked(["true"]);
        var settledNs = (DateTime.UtcNow - Margin - DateTime.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick;
        if (isLive)
        {
            // A write through a memory mapping updates the change time only if its page was clean.
            DurableFile.SyncTree(source);
        }

        var (originals, copies, known) = (FileListing.Of(source, isLive), FileListing.Of(target, isLive: false), ReadRecords());
        var stale = copies.Keys.Where(path => !IsKnown(path)).ToList();
        if (stale.Count == 0 && copies.Count == originals.Count)
        {
            return 0;
        }

        stale.Where(path => !copies[path].IsFolder).ToList().ForEach(path => FileTree.Remove(target + path));
        Copy(isLive);
        copies = FileListing.Of(target, isLive: false);
        var bytes = originals.Where(entry => entry.Value.IsRegular && !IsKnown(entry.Key)).Sum(entry => entry.Value.Size);
        var equal = originals.Keys.Where(path => IsKnown(path) || IsEqual(path, originals[path], copies, isLive)).ToList();
        if (!isLive && FindDifference(originals, copies, equal) is { } difference)
        {
            throw new MigrationException(
                $"The copy of {source}{difference} differs from it. Stop what still writes there, and run the command again.");
        }

        // What rsync cannot reproduce must show while Docker still runs. Unlike contents, metadata cannot change unnoticed.
        if (isLive && originals.Keys.Except(equal).FirstOrDefault(path => originals[path].ChangedNs < settledNs
            && copies.TryGetValue(path, out var copy) && !HasSameMetadata(path, originals[path], copy, isLive)
            && FileListing.StatusOf(source + path) == originals[path]) is { } lost)
        {
            throw new MigrationException(
                $"The owner, mode or attributes of {source}{lost} are not kept in {target}. "
                + "Give the data root a file system that keeps them.");
        }

        DurableFile.SyncTree(target);
        var records =
            equal.Where(path => originals[path].ChangedNs < settledNs).Select(path => Record(path, originals[path], copies[path]));
        DurableFile.Replace(recordFile, MemoryMarshal.AsBytes<UInt128>(records.ToArray()), DurableFile.Secret);
        return bytes;

        bool IsKnown(string path) => originals.TryGetValue(path, out var original) && copies.TryGetValue(path, out var copy)
            && known.Contains(Record(path, original, copy));
    }

    private static UInt128 Record(string path, FileStatus original, FileStatus copy)
    {
        ReadOnlySpan<long> numbers = [(long)original.Id.Inode, original.ChangedNs, original.Size, (long)copy.Id.Inode, copy.ChangedNs];
        return XxHash128.HashToUInt128([.. MemoryMarshal.AsBytes(numbers), .. MemoryMarshal.AsBytes(path.AsSpan())]);
    }

    private static IEnumerable<string> Attributes(string path) =>
        FileNodes.ListAttributes(path).Where(name => name != HostLabel).Order(StringComparer.Ordinal)
            .Select(name => $"{name}={Convert.ToHexString(FileNodes.TryGetAttribute(path, name) ?? [])}");

    private HashSet<UInt128> ReadRecords() =>
        File.Exists(recordFile) ? [.. MemoryMarshal.Cast<byte, UInt128>(File.ReadAllBytes(recordFile))] : [];

    /// <summary>An entry that differs, is left over, has lost a hard link, or has changed during the pass.</summary>
    private string? FindDifference(Listing originals, Listing copies, List<string> equal) =>
        originals.Keys.Concat(copies.Keys).Except(equal).FirstOrDefault()
        ?? originals.Where(entry => entry.Value.IsRegular).GroupBy(entry => entry.Value.Id, entry => entry.Key)
            .FirstOrDefault(links => links.Any(path => copies[path].Id != copies[links.First()].Id))?.First()
        ?? FileListing.Of(source, isLive: false)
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

    private void Copy(bool isLive)
    {
        for (var attempt = 1; ; attempt++)
        {
            var (code, errors) = Locked([.. s_rsync, source + "/", target + "/"]);
            if (code == 0 || (isLive && code == SourceVanished))
            {
                return;
            }

            // A live file can shrink while it is read. An error that stays must show before Docker is stopped.
            if (!isLive || code != PartialTransfer || attempt == 3)
            {
                throw new MigrationException($"{source} could not be copied to {target}: {string.Join(' ', errors.Split('\n').Take(2))}");
            }
        }
    }

    private (int Code, string Errors) Locked(string[] command)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo("flock", [Path.GetDirectoryName(recordFile)!, .. command]) { RedirectStandardError = true })!;
            var errors = process.StandardError.ReadToEnd();
            process.WaitForExit();
            return (process.ExitCode, errors);
        }
        catch (Win32Exception e)
        {
            throw new MigrationException($"Copying a volume needs flock, of the package util-linux: {e.Message}");
        }
    }
}
