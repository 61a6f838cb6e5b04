using System.IO.Hashing;
using System.Runtime.InteropServices;
using Google.Protobuf;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Features.Volumes.Standbys;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>
/// Sends a volume's snapshot: as a patch if the receiver has one of the last snapshots, or else by rsync. Each patch ends with checks of
/// another share of the volume, so that in time all of it is verified.
/// </summary>
internal sealed class SnapshotSender(VolumeMirror mirror, TimeProvider time)
{
    private const int MaxHistory = 16;
    private const long CheckedBytesPerSecond = 4 << 20;
    private const double Positions = uint.MaxValue + 1.0;

    // Spreads the parts of a file evenly over all positions: 2^32 divided by the golden ratio.
    private const uint Stride = 0x9E3779B9;

    private static readonly TimeSpan s_checkPeriod = TimeSpan.FromDays(1);
    private static readonly TimeSpan s_longestPause = TimeSpan.FromHours(1);

    // The latest snapshots, oldest first, each with its changes since the one before.
    private readonly List<(string Id, ChangeSet Changes)> _history = [];
    private long _checkedAt = time.GetTimestamp();
    private uint _cursor;

    public VolumeMirror Mirror => mirror;

    /// <summary>Which snapshot the mirror has; null while it is being changed.</summary>
    public string? Id { get; private set; }

    public void Prepare()
    {
        Id = null;
        mirror.Prepare();
    }

    public void Complete(string id, CancellationToken cancellationToken)
    {
        _history.Add((id, mirror.Complete(cancellationToken)));
        _history.RemoveRange(0, Math.Max(_history.Count - MaxHistory, 0));

        // No patch begins before the oldest.
        _history[0] = (_history[0].Id, new ChangeSet());
        Id = id;
    }

    /// <summary>The digest of all that the snapshot has. It reads every file.</summary>
    public string Digest(CancellationToken cancellationToken)
    {
        var listing = FileListing.Of(mirror.Data, isLive: false);
        return listing.Count == mirror.Entries.Count ? VerifiedCopy.DigestOf(mirror.Data, listing, cancellationToken) : throw Damaged();
    }

    public async Task SendWholeAsync(RsyncPeer peer, CancellationToken cancellationToken)
    {
        await OwnThread.RunAsync(() => new PatchStream(peer, cancellationToken).Send(new() { Digest = Digest(cancellationToken) }));
        await Rsync.SendAsync(mirror.Data, peer, cancellationToken);
    }

    /// <param name="peer">The receiver.</param>
    /// <param name="checksAll">Verifies the whole copy now.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task SendPatchAsync(RsyncPeer peer, bool checksAll, CancellationToken cancellationToken) =>
        OwnThread.RunAsync(() => SendPatch(new PatchStream(peer, cancellationToken), checksAll));

    private void SendPatch(PatchStream stream, bool checksAll)
    {
        var basis = stream.Read().Basis;
        var index = _history.FindIndex(one => one.Id == basis);
        stream.Send(new() { Basis = index < 0 ? "" : basis });
        if (index < 0)
        {
            return;
        }

        var changes = new ChangeSet();
        _history.Skip(index + 1).ToList().ForEach(later => changes.Add(later.Changes));
        foreach (var message in Messages(changes).Concat(Checks(checksAll ? 1 : DueShare())))
        {
            stream.Write(message);
        }

        stream.End();
    }

    private CopyException Damaged() => new($"something else has changed the snapshot in {mirror.Data}", CopyFault.Damaged);

    private IEnumerable<PatchMessage> Messages(ChangeSet changes)
    {
        using var tree = TreeFile.TreeOf(mirror.Data);
        Dictionary<(uint, uint, ulong), ByteString> seen = [];
        foreach (var (path, ranges) in changes.Paths)
        {
            using var file = mirror.Entries.ContainsKey(path) ? TreeFile.Open(tree, path) ?? throw Damaged() : null;
            file?.FindEarlierName(seen);
            foreach (var message in file?.Messages(ranges) ?? [new() { Entry = new() { Path = TreeFile.Encode(path) } }])
            {
                yield return message;
            }
        }
    }

    /// <summary>All of the volume is due once a day, unless that would exceed the rate.</summary>
    private double DueShare()
    {
        var seconds = Math.Min(time.GetElapsedTime(_checkedAt).TotalSeconds, s_longestPause.TotalSeconds);
        var bytes = mirror.Entries.Values.Sum(status => (double)status.AllocatedBytes);
        return Math.Min(time.GetElapsedTime(_checkedAt) / s_checkPeriod, seconds * CheckedBytesPerSecond / Math.Max(bytes, 1));
    }

    /// <summary>Each part of each file has a fixed position on a circle, of which this takes the next share.</summary>
    private IEnumerable<PatchMessage> Checks(double share)
    {
        var (from, width) = (_cursor, (long)Math.Min(share * Positions, Positions));
        (_cursor, _checkedAt) = ((uint)(from + width), time.GetTimestamp());
        List<(string Path, long Offset)> due = [];
        foreach (var (path, status) in mirror.Entries)
        {
            var position = XxHash32.HashToUInt32(MemoryMarshal.AsBytes(path.AsSpan()));
            for (var offset = 0L; offset == 0 || (status.IsRegular && offset < status.Size); offset += TreeFile.CheckBytes)
            {
                if (position - from < width)
                {
                    due.Add((path, offset));
                }

                position += Stride;
            }
        }

        using var tree = TreeFile.TreeOf(mirror.Data);
        foreach (var (path, offset) in due)
        {
            using var file = TreeFile.Open(tree, path) ?? throw Damaged();
            yield return new() { Check = new() { Path = file.Entry.Path, Offset = offset, Hash = file.HashAt(offset) } };

            // The next snapshot compares the file with the volume.
            if (offset == 0 && !file.HasHardLinks)
            {
                mirror.Doubt(path);
            }
        }
    }
}
