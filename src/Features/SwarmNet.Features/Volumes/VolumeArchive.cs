using System.Diagnostics;
using System.IO.Hashing;
using System.IO.Pipes;
using System.Text;
using SwarmNet.Engine;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Room;
using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// A folder as a stream: GNU tar's archive, and after its end one block with the archive's checksum. Other tar programs ignore that
/// block. It is written only if tar succeeded, so it also proves that the archive is complete. A comment in the archive's first
/// header says that the block must follow.
/// </summary>
internal static class VolumeArchive
{
    private const int BlockBytes = 512;
    private const int RecordBytes = 128 * BlockBytes;
    private const int BufferBytes = 256 << 10;
    private const int PipeBytes = 1 << 20;
    private const int SyncEveryBytes = 32 << 20;
    private const int CheckEveryBytes = 1 << 20;
    private const string Comment = "comment=swarmnet-volume";

    // linux/fcntl.h
    private const int SetPipeSize = 1031;

    // ACLs are extended attributes too, which XFS lists a second time in its own format. SELinux labels are the host's to assign.
    private static readonly string[] s_common =
    [
        "--file=-", "--blocking-factor=128", "--numeric-owner", "--xattrs", "--xattrs-include=*", "--xattrs-exclude=security.selinux",
        "--xattrs-exclude=trusted.SGI_ACL_*",
    ];

    /// <summary>
    /// Writes the archive. A file that changes meanwhile is an error unless <paramref name="isLive"/>.
    /// The checksum is not written once <paramref name="touched"/> is cancelled, even if that has not reached the other token yet.
    /// </summary>
    public static async Task WriteAsync(
        string folder, Stream target, bool isLive, CancellationToken cancellationToken, CancellationToken touched = default)
    {
        var start = StartOf(
            folder, "--create", "--format=posix", "--sparse",
            "--sort=name", "--warning=no-file-ignored", isLive ? "--warning=none" : "--warning=file-changed", "--warning=file-shrank",
            $"--pax-option=delete=atime,delete=ctime,globexthdr.name=pax_global_header,{Comment}", ".");
        var identity = FileListing.StatusOf(folder)?.Id;
        await using var tar = ChildProgram.Start(start, Missing);
        Widen(tar.Output.BaseStream);
        var (hash, buffer) = (new XxHash128(), new byte[BufferBytes]);
        while (await tar.Output.BaseStream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            hash.Append(buffer.AsSpan(0, count));
            await target.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
        }

        var (code, errors) = await tar.EndAsync(cancellationToken);
        if (errors.Text.Contains("File shrank", StringComparison.Ordinal))
        {
            throw new ApiException(409, $"a file shrank while it was read: stop what writes to the volume, or try again ({errors.Text})");
        }

        // tar(1): 1 means that a file changed while it was read.
        if (isLive ? code is not (0 or 1) : code != 0 || errors.Text.Length > 0)
        {
            throw new ApiException(500, $"the volume cannot be read: {errors.Text}");
        }

        touched.ThrowIfCancellationRequested();

        // To tar, the files of a folder that was replaced and then deleted have merely changed.
        if (FileListing.StatusOf(folder)?.Id != identity)
        {
            throw new ApiException(409, "the volume was replaced, removed or made a Btrfs subvolume while it was read: try again");
        }

        await target.WriteAsync(VolumeTrailer.Of(hash), cancellationToken);
        await target.FlushAsync(cancellationToken);
    }

    /// <summary>Unpacks into an empty folder, and returns when all is on disk. An archive of another program has no checksum.</summary>
    public static async Task ReadAsync(
        Stream source, string folder, bool needsChecksum, Action<long>? progress, CancellationToken cancellationToken)
    {
        var start = StartOf(
            folder, "--extract", "--same-owner", "--same-permissions", "--warning=no-timestamp", "--warning=no-unknown-keyword");
        using var sync = new TreeSync(folder);
        await using var tar = ChildProgram.Start(start, Missing, launch => WriteConfinement.Start(folder, launch));
        Widen(tar.Input);
        var (syncing, syncedAt, checkAt) = (Task.CompletedTask, 0L, 0L);
        try
        {
            // The last block is held back, because it may be the checksum.
            var (hash, buffer, held, total, isOpen) = (new XxHash128(), new byte[BufferBytes], 0, 0L, true);
            while (await source.ReadAtLeastAsync(buffer.AsMemory(held), BufferBytes / 2, false, cancellationToken) is > 0 and var count)
            {
                if (total == 0 && HasLostBeginning(buffer.AsSpan(0, count)))
                {
                    throw new ApiException(400, "the archive is damaged: it begins with zeros. Import another one");
                }

                needsChecksum |= total == 0 && HasComment(buffer.AsSpan(0, count));
                isOpen = isOpen && await TryWriteAsync(tar, buffer.AsMemory(held, count), cancellationToken);
                var passed = Math.Max(held + count - BlockBytes, 0);
                hash.Append(buffer.AsSpan(0, passed));
                (held, total) = (held + count - passed, total + count);
                buffer.AsSpan(passed, held).CopyTo(buffer);
                progress?.Invoke(total);

                if (total >= checkAt)
                {
                    checkAt = total + CheckEveryBytes;
                    CheckRoom(folder);
                }

                // The disk writes while the rest arrives. Linux reports a write error only once, so no result is dropped.
                if (total - syncedAt >= SyncEveryBytes && syncing.IsCompleted)
                {
                    await syncing;
                    (syncing, syncedAt) = (Task.Run(sync.Flush, CancellationToken.None), total);
                }
            }

            await tar.Input.DisposeAsync();
            var (code, errors) = await tar.EndAsync(cancellationToken);
            if (code != 0 || errors.Text.Length > 0)
            {
                throw new ApiException(400, $"the archive cannot be unpacked: {errors.Text}");
            }

            var last = buffer.AsSpan(0, held);
            var isWhole = needsChecksum || last.StartsWith(VolumeTrailer.Magic) ? last.SequenceEqual(VolumeTrailer.Of(hash))
                : total > BlockBytes && total % BlockBytes == 0 && !last.ContainsAnyExcept((byte)0);
            if (!isWhole)
            {
                throw new ApiException(400, "the archive is incomplete or damaged: its end or its checksum is wrong. "
                    + "To import an export that you have changed, unpack it and pack it again");
            }

            await syncing;
            sync.Flush();
        }
        finally
        {
            await tar.StopAsync();
            await syncing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// The sender chooses the archive's size. It must leave 5 % of the file system, or 1 GiB, to the daemon and its tasks.
    /// </summary>
    public static void CheckRoom(string folder, long comingBytes = 0)
    {
        // Above the volume, because a folder with a quota reports that as its file system.
        var disk = DiskSpace.Of(Path.GetFullPath(Path.Combine(folder, "..", "..")));
        if (VolumeRoom.ReserveOf(disk) is var reserve && disk.AvailableBytes - comingBytes < reserve)
        {
            throw new CopyException(
                $"the volume does not fit: it would leave the node less than {Wording.Bytes(reserve)} of free space", CopyFault.NoRoom);
        }
    }

    /// <summary>A failed disk leaves zeros, which tar takes for the archive's end. An archive without files has only one record.</summary>
    private static bool HasLostBeginning(ReadOnlySpan<byte> start) =>
        start.Length > RecordBytes && !start[..BlockBytes].ContainsAnyExcept((byte)0);

    /// <summary>Whether an archive begins with a global pax header (type <c>g</c>) that has our comment.</summary>
    private static bool HasComment(ReadOnlySpan<byte> start) => start.Length >= 2 * BlockBytes && start[156] == 'g'
        && start.Slice(BlockBytes, BlockBytes).IndexOf(Encoding.ASCII.GetBytes($" {Comment}\n")) >= 0;

    /// <summary>A larger pipe means fewer switches between tar and the daemon. If the kernel refuses, the copy is only slower.</summary>
    private static void Widen(Stream stream)
    {
        if (stream is PipeStream pipe)
        {
            _ = Tmds.Linux.LibC.fcntl((int)pipe.SafePipeHandle.DangerousGetHandle(), SetPipeSize, PipeBytes);
        }
    }

    private static ProcessStartInfo StartOf(string folder, params string[] arguments) =>
        new("tar", [.. s_common, $"--directory={folder}", .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["TAR_OPTIONS"] = "", ["LC_ALL"] = "C" },
        };

    private static ApiException Missing(string reason) => new(500, $"copying a volume needs GNU tar on the node: {reason}");

    /// <summary>False when tar has exited. Its exit code tells whether it had reached the archive's end.</summary>
    private static async ValueTask<bool> TryWriteAsync(ChildProgram tar, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        try
        {
            await tar.Input.WriteAsync(bytes, cancellationToken);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
