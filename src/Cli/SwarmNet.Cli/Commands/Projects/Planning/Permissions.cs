using System.IO.Hashing;
using System.Text;
using SwarmNet.Features.FileSets;
using SwarmNet.Protocol;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Decides the owners and modes of a version. A clone gets them from its user and umask, so they say nothing about the project. Only
/// what has changed within one checkout arrives, and the executable bit, which git tracks. Pure.
/// </summary>
/// <param name="checkouts">What the latest checkouts had.</param>
/// <param name="checkoutId">The one that is deployed from.</param>
internal sealed class Permissions(IReadOnlyList<CheckoutPermissions> checkouts, string checkoutId)
{
    public const int MaxCheckouts = 10;

    /// <summary>The most files, over all checkouts of a path, that are recorded as unlike the rest.</summary>
    public const int MaxExceptions = 25_000;

    private const uint Executable = 0b001_001_001;
    private const uint OwnerExecutable = 0b001_000_000;
    private const uint Readable = 0b100_100_100;

    private readonly CheckoutPermissions? _earlier = checkouts.FirstOrDefault(checkout => checkout.CheckoutId == checkoutId);

    private ILookup<uint, FileEntry> Exceptions => field ??= (_earlier?.Groups ?? [])
        .SelectMany(group => group.PathHashes, (group, hash) => (hash, group.Like)).ToLookup(one => one.hash, one => one.Like);

    /// <summary>The checkout's files with the owners and modes that they get in the swarm, in the same order.</summary>
    public List<FileEntry> Apply(List<FileEntry> local, IReadOnlyDictionary<string, FileEntry> deployed, Func<string, Tracking> tracking)
    {
        var known = local.Where(entry => deployed.GetValueOrDefault(entry.Path)?.Kind == entry.Kind)
            .ToDictionary(entry => entry.Path, entry => (Local: entry, Result: OfKnown(entry, deployed[entry.Path], tracking(entry.Path))));

        // A new file is treated as most of the checkout's like files are, so that the service can read it too.
        var owners = Usual(known.Values.Select(one => ((one.Local.Uid, one.Local.Gid), (one.Result.Uid, one.Result.Gid))));
        var modes = Usual(known.Values.Select(one => ((one.Local.Kind, PlainMode(one.Local)), PlainMode(one.Result))));
        return local.ConvertAll(entry => known.TryGetValue(entry.Path, out var one) ? one.Result : OfNew(entry));

        FileEntry OfNew(FileEntry entry)
        {
            var (uid, gid) = owners.GetValueOrDefault((entry.Uid, entry.Gid), (entry.Uid, entry.Gid));
            var mode = modes.GetValueOrDefault((entry.Kind, PlainMode(entry)), PlainMode(entry));

            // An untracked file may be a key, whose mode is meant.
            var keepsMode = tracking(entry.Path) != Tracking.Tracked || mode == PlainMode(entry);
            return new(entry) { Uid = uid, Gid = gid, Mode = keepsMode ? entry.Mode : WithExecutableBit(mode, entry) };
        }
    }

    /// <summary>What the deployment records: this checkout, and then the latest others.</summary>
    /// <param name="local">The checkout's files.</param>
    /// <param name="untracked">From <see cref="SentFiles"/>.</param>
    public IEnumerable<CheckoutPermissions> Remember(IEnumerable<FileEntry> local, IEnumerable<uint>? untracked = null)
    {
        var own = new CheckoutPermissions { CheckoutId = checkoutId, UntrackedFiles = { untracked ?? [] } };
        var groups = local.GroupBy(entry => new FileEntry { Kind = entry.Kind, Uid = entry.Uid, Gid = entry.Gid, Mode = entry.Mode });
        HashSet<Kind> kinds = [];
        foreach (var group in groups.OrderByDescending(group => group.Count()))
        {
            var hashes = kinds.Add(group.Key.Kind) ? [] : group.Select(HashOf);
            own.Groups.Add(new CheckoutPermissions.Types.Group { Like = group.Key, PathHashes = { hashes } });
        }

        var exceptions = 0;
        foreach (var checkout in checkouts.Where(other => other.CheckoutId != checkoutId).Prepend(own).Take(MaxCheckouts))
        {
            exceptions += checkout.Groups.Sum(group => group.PathHashes.Count);
            if (exceptions <= MaxExceptions)
            {
                yield return checkout;
            }
        }
    }

    private static uint HashOf(FileEntry entry) => XxHash32.HashToUInt32(Encoding.UTF8.GetBytes(entry.Path));

    private static uint PlainMode(FileEntry entry) => entry.Kind == Kind.File ? entry.Mode & ~Executable : entry.Mode;

    /// <summary>As git does it: whoever may read an executable file may run it.</summary>
    private static uint WithExecutableBit(uint mode, FileEntry local)
    {
        if (local.Kind != Kind.File || (mode & OwnerExecutable) == (local.Mode & OwnerExecutable))
        {
            return mode;
        }

        return (local.Mode & OwnerExecutable) == 0 ? mode & ~Executable : mode | OwnerExecutable | ((mode & Readable) >> 2);
    }

    private static Dictionary<TKey, TValue> Usual<TKey, TValue>(IEnumerable<(TKey Key, TValue Value)> pairs)
        where TKey : notnull => pairs.CountBy(pair => pair).OrderByDescending(count => count.Value)
            .Select(count => count.Key).DistinctBy(pair => pair.Key).ToDictionary();

    private FileEntry OfKnown(FileEntry local, FileEntry deployed, Tracking tracking)
    {
        var then = Exceptions[HashOf(local)].FirstOrDefault(like => like.Kind == local.Kind)
            ?? _earlier?.Groups.FirstOrDefault(group => group.Like?.Kind == local.Kind)?.Like;

        // This checkout lacked the folder, so the swarm has made one up.
        if (_earlier is not null && then is null && deployed is { Kind: Kind.Folder, Uid: 0, Gid: 0, Mode: FileManifests.FolderMode })
        {
            return local;
        }

        then ??= local;
        return new(local)
        {
            Uid = then.Uid == local.Uid ? deployed.Uid : local.Uid,
            Gid = then.Gid == local.Gid ? deployed.Gid : local.Gid,
            Mode = ModeOf(),
        };

        uint ModeOf()
        {
            if (then.Mode == deployed.Mode || PlainMode(then) != PlainMode(local))
            {
                return local.Mode;
            }

            var isUnchanged = then.Mode == local.Mode && FileManifests.HaveSameContent(local, deployed);
            return tracking == Tracking.Untracked && isUnchanged ? deployed.Mode : WithExecutableBit(deployed.Mode, local);
        }
    }
}
