using System.Diagnostics;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Patches;
using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>The connection to the rsync on another node.</summary>
internal sealed record RsyncPeer(Stream Input, Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> WriteAsync);

/// <summary>
/// Runs rsync for nodes that have no snapshot in common. It works as root on what containers and other nodes have written, so it can
/// write to one folder only, and follows no link there. The receiver chooses its own options.
/// </summary>
internal static class Rsync
{
    // The shell's exit code for a program that it cannot find, and flock's.
    private const int NotFound = 127;
    private const int Unavailable = 69;

    // A client talks only to a remote shell. This one is the standard input and output that the client was started with.
    // Some versions of cat splice from rsync's socket, which keeps the pipe locked while they wait. dd only reads and writes.
    private const string Client = "exec 3<&0 4>&1 </dev/null >&2; exec \"$@\" --blocking-io "
        + "\"--rsh=sh -c 'exec 5<&0; dd bs=128k status=none <&5 >&4 & exec dd bs=128k status=none <&3'\"";

    // What rsync 3.2 and later pass to their server for the options of VerifiedCopy.
    private static readonly string[] s_server = ["rsync", "--server", "-lHogDtpAXXrSe.iLsfxCIvu", "--delete", "-@-1", "--numeric-ids"];

    private static readonly TimeSpan s_roomPeriod = TimeSpan.FromMilliseconds(100);

    /// <summary>Ends only when the peer's input does.</summary>
    public static async Task SendAsync(string folder, RsyncPeer peer, CancellationToken cancellationToken) => Check(await RunAsync(
        folder, null, ["sh", "-c", Client, "sh", .. VerifiedCopy.Command, folder + "/", "peer:data/"], peer, cancellationToken));

    /// <summary>Receives a folder, of which only the differences from <paramref name="basis"/> travel. The basis does not change.</summary>
    /// <param name="target">An empty folder, which is replaced.</param>
    /// <param name="basis">An earlier copy; null if there is none. Unchanged files become hard links to its files.</param>
    /// <param name="isThorough">Makes no such links, and trusts no time.</param>
    /// <param name="peer">The sender.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="isSubvolume">Makes the target a Btrfs subvolume, which shares blocks with a basis that is one.</param>
    public static async Task ReceiveAsync(
        string target, string? basis, bool isThorough, RsyncPeer peer, CancellationToken cancellationToken, bool isSubvolume = false)
    {
        // Links cannot cross mounts, so the basis is first linked into the one folder that rsync can write to. A quota forbids that.
        var work = Directory.CreateDirectory(target + ".work").FullName;
        var (data, linked) = (Path.Combine(work, "data"), Path.Combine(work, "basis"));
        if (isSubvolume && !isThorough && basis is not null && FileSystems.IsSubvolume(basis))
        {
            FileSystems.Snapshot(basis, data);
            basis = null;
        }
        else if (isSubvolume)
        {
            FileSystems.CreateSubvolume(data);
        }

        string[] source = basis is null ? []
            : !isThorough && !isSubvolume && await TryLinkAsync(basis, linked, cancellationToken) ? [$"--link-dest={linked}"]
            : [$"--copy-dest={basis}", "--ignore-times"];
        Directory.CreateDirectory(data);
        Check(await RunAsync(work, basis, [.. s_server, .. source, ".", data + "/"], peer, cancellationToken));
        Directory.Delete(target);
        Directory.Move(data, target);
        FileTree.Remove(work);
    }

    /// <summary>Copies a tree of this node that nothing changes into an empty folder. <paramref name="reflink"/> is cp's option.</summary>
    public static async Task CopyAsync(string folder, string copy, string reflink, CancellationToken cancellationToken)
    {
        // It is not confined, because older kernels make no reflinks across mounts.
        string[] command = ["cp", "--archive", "--preserve=xattr", $"--reflink={reflink}", "--no-target-directory", folder, copy];
        await using var process = ChildProgram.Start(StartOf(command), Missing);
        Check(await WatchAsync(process, copy, peer: null, cancellationToken));
    }

    /// <summary>Makes a tree of hard links. False where the file system or a quota forbids that.</summary>
    public static async Task<bool> TryLinkAsync(string folder, string copy, CancellationToken cancellationToken)
    {
        var (code, _) = await ChildProgram.RunAsync(
            StartOf(["cp", "--archive", "--link", "--no-target-directory", folder, copy]), Missing, cancellationToken);
        return code == 0;
    }

    /// <summary>Runs a command that ends with rsync, until it ends or the disk is nearly full.</summary>
    /// <param name="folder">Where it may write.</param>
    /// <param name="source">A further folder in which it must follow no link.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="peer">Its standard input and output; null if it has no use for them.</param>
    /// <param name="cancellationToken">Kills it.</param>
    public static async Task<(int Code, string Errors)> RunAsync(
        string folder, string? source, string[] command, RsyncPeer? peer, CancellationToken cancellationToken)
    {
        await using var process = ChildProgram.Start(
            StartOf(command), Missing, launch => WriteConfinement.Start(folder, launch, source is null ? [folder] : [folder, source]));
        return await WatchAsync(process, folder, peer, cancellationToken);
    }

    private static async Task<(int Code, string Errors)> WatchAsync(
        ChildProgram process, string folder, RsyncPeer? peer, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var feeding = FeedAsync(peer?.Input ?? Stream.Null, process.Input, ending.Token);
        var draining = DrainAsync(process.Output.BaseStream, peer, cancellationToken);
        try
        {
            var exit = process.WaitForExitAsync(cancellationToken);
            while (await Task.WhenAny(exit, Task.Delay(s_roomPeriod, cancellationToken)) != exit)
            {
                cancellationToken.ThrowIfCancellationRequested();
                VolumeArchive.CheckRoom(folder);
                await (draining.IsFaulted ? draining : Task.CompletedTask);
            }

            await exit;
        }
        finally
        {
            await process.StopAsync();
            await ending.CancelAsync();
            await Task.WhenAll(feeding, draining).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // A child that has lost its parent may be blocked on the full pipe. It ends only when that is closed.
            process.Output.Dispose();
            await process.EndAsync(CancellationToken.None);
        }

        await draining;
        var (code, errors) = await process.EndAsync(cancellationToken);
        var text = errors.Text;
        return code is NotFound or Unavailable ? throw Missing(text)
            : text.Contains("No space left on device", StringComparison.Ordinal)
                ? throw new CopyException($"the copy does not fit: {text}", CopyFault.NoRoom)
            : (code, text);
    }

    private static ApiException Missing(string error) => new(500, $"install rsync 3.2 or later on the node ({error})");

    private static void Check((int Code, string Errors) result)
    {
        if (result.Code != 0)
        {
            throw new ApiException(500, result.Errors.Length > 0 ? result.Errors : $"rsync ended with {result.Code}");
        }
    }

    private static ProcessStartInfo StartOf(string[] command) => new(command[0], command[1..])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        Environment = { ["LC_ALL"] = "C", ["HOME"] = "/nonexistent" },
    };

    private static async Task FeedAsync(Stream source, Stream input, CancellationToken cancellationToken)
    {
        await using (input)
        {
            await source.CopyToAsync(input, cancellationToken);
        }
    }

    private static async Task DrainAsync(Stream output, RsyncPeer? peer, CancellationToken cancellationToken)
    {
        var buffer = new byte[64 << 10];
        while (await output.ReadAsync(buffer, cancellationToken) is > 0 and var count)
        {
            await (peer?.WriteAsync(buffer.AsMemory(0, count), cancellationToken) ?? ValueTask.CompletedTask);
        }
    }
}
