using System.ComponentModel;
using System.Diagnostics;
using System.IO.Hashing;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// A folder as a stream: GNU tar's archive, and after its end one block with the archive's checksum. Other tar programs ignore that
/// block. It is written only if tar succeeded, so it also proves that the archive is complete.
/// </summary>
internal static class VolumeArchive
{
    private const int BlockBytes = 512;
    private const int BufferBytes = 256 << 10;
    private const int MaxErrorLength = 500;

    // ACLs are extended attributes too. SELinux labels are the host's to assign.
    private static readonly string[] s_common =
        ["--file=-", "--blocking-factor=128", "--numeric-owner", "--xattrs", "--xattrs-include=*", "--xattrs-exclude=security.selinux"];

    private static ReadOnlySpan<byte> Magic => "swarmnet-volume xxh128 "u8;

    /// <summary>Writes the archive. A file that changes meanwhile is an error unless <paramref name="isLive"/>.</summary>
    public static async Task WriteAsync(string folder, Stream target, bool isLive, CancellationToken cancellationToken)
    {
        using var tar = Start(
            folder, "--create", "--format=posix", "--sparse", "--pax-option=delete=atime,delete=ctime", "--warning=no-file-ignored", ".");
        var errors = ReadErrorsAsync(tar);
        try
        {
            var (hash, buffer) = (new XxHash128(), new byte[BufferBytes]);
            while (await tar.StandardOutput.BaseStream.ReadAsync(buffer, cancellationToken) is > 0 and var count)
            {
                hash.Append(buffer.AsSpan(0, count));
                await target.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
            }

            // tar(1): 1 means that a file changed while it was read.
            await tar.WaitForExitAsync(cancellationToken);
            if (isLive ? tar.ExitCode is not (0 or 1) : tar.ExitCode != 0 || (await errors).Length > 0)
            {
                throw new ApiException(500, $"the volume cannot be read: {await errors}");
            }

            await target.WriteAsync(Trailer(hash), cancellationToken);
        }
        finally
        {
            await StopAsync(tar, errors);
        }
    }

    /// <summary>Unpacks into an empty folder, and returns when all is on disk. An archive of another program has no checksum.</summary>
    public static async Task ReadAsync(Stream source, string folder, bool needsChecksum, CancellationToken cancellationToken)
    {
        using var tar = Start(
            folder, "--extract", "--same-owner", "--same-permissions", "--warning=no-timestamp", "--warning=no-unknown-keyword");
        var errors = ReadErrorsAsync(tar);
        try
        {
            // The last block is held back, because it may be the checksum.
            var (hash, buffer, held, total, isOpen) = (new XxHash128(), new byte[BufferBytes], 0, 0L, true);
            while (await source.ReadAsync(buffer.AsMemory(held), cancellationToken) is > 0 and var count)
            {
                isOpen = isOpen && await TryWriteAsync(tar, buffer.AsMemory(held, count), cancellationToken);
                var passed = Math.Max(held + count - BlockBytes, 0);
                hash.Append(buffer.AsSpan(0, passed));
                (held, total) = (held + count - passed, total + count);
                buffer.AsSpan(passed, held).CopyTo(buffer);
            }

            await tar.StandardInput.BaseStream.DisposeAsync();
            await tar.WaitForExitAsync(cancellationToken);
            if (tar.ExitCode != 0 || (await errors).Length > 0)
            {
                throw new ApiException(400, $"the archive cannot be unpacked: {await errors}");
            }

            var last = buffer.AsSpan(0, held);
            var isWhole = needsChecksum || last.StartsWith(Magic) ? last.SequenceEqual(Trailer(hash))
                : total > BlockBytes && total % BlockBytes == 0 && !last.ContainsAnyExcept((byte)0);
            if (!isWhole)
            {
                throw new ApiException(400, "the archive is incomplete or damaged: its end or its checksum is wrong");
            }

            DurableFile.SyncTree(folder);
        }
        finally
        {
            await StopAsync(tar, errors);
        }
    }

    private static byte[] Trailer(XxHash128 hash)
    {
        var block = new byte[BlockBytes];
        Magic.CopyTo(block);
        Encoding.ASCII.GetBytes(Convert.ToHexStringLower(hash.GetCurrentHash()) + "\n", block.AsSpan(Magic.Length));
        return block;
    }

    private static Process Start(string folder, params string[] arguments)
    {
        var start = new ProcessStartInfo("tar", [.. s_common, $"--directory={folder}", .. arguments])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["TAR_OPTIONS"] = "", ["LC_ALL"] = "C" },
        };
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new ApiException(500, $"copying a volume needs GNU tar on the node: {e.Message}");
        }
    }

    /// <summary>False when tar has exited. Its exit code tells whether it had reached the archive's end.</summary>
    private static async ValueTask<bool> TryWriteAsync(Process tar, ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        try
        {
            await tar.StandardInput.BaseStream.WriteAsync(bytes, cancellationToken);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static async Task<string> ReadErrorsAsync(Process tar)
    {
        var (start, rest) = (new char[MaxErrorLength], new char[4096]);
        var length = await tar.StandardError.ReadBlockAsync(start);
        while (await tar.StandardError.ReadAsync(rest) > 0)
        {
            // A full disk gives one line for each file.
        }

        return Wording.Plain(new string(start, 0, length)).Trim();
    }

    private static async Task StopAsync(Process tar, Task errors)
    {
        tar.Kill();
        await tar.WaitForExitAsync();
        await errors;
    }
}
