using System.IO.Hashing;
using System.Text;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// The untracked files that one checkout has sent to a read-only path. The content counts too, so that a file which another checkout has
/// replaced since is no longer this one's to delete. Pure.
/// </summary>
/// <param name="record">Null if the checkout has not deployed the path.</param>
internal sealed class SentFiles(CheckoutPermissions? record)
{
    /// <summary>The most files that are recorded for a checkout and a path. Any other is kept when it is absent, with a warning.</summary>
    public const int MaxFiles = 2000;

    private readonly HashSet<uint> _hashes = [.. record?.UntrackedFiles ?? []];

    /// <summary>Those near the top come first, because large trees below them are a build's output, which is a mirror anyway.</summary>
    public static IEnumerable<uint> Remember(IEnumerable<FileEntry> untracked) => untracked
        .Where(entry => entry.Kind != FileEntry.Types.Kind.Folder).OrderBy(entry => entry.Path.Count('/')).Take(MaxFiles).Select(HashOf);

    public bool Contains(FileEntry deployed) => deployed.Kind != FileEntry.Types.Kind.Folder && _hashes.Contains(HashOf(deployed));

    private static uint HashOf(FileEntry entry) =>
        XxHash32.HashToUInt32([.. Encoding.UTF8.GetBytes($"{entry.Path}\0{entry.LinkTarget}\0"), .. entry.Sha256.Span]);
}
