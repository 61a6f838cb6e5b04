using System.Text;
using SwarmNet.Engine.Volumes;
using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// The staged copies of restores. A mark beside the data lets one outlast the daemon. It moves with the copy, so a leader that has
/// missed the answer can repeat an installation. Not thread-safe.
/// </summary>
internal sealed class RestoredCopies(VolumeStore store, VolumeStore incoming)
{
    private static readonly TimeSpan s_lifetime = TimeSpan.FromDays(7);

    /// <summary>Whether a copy that an earlier daemon has staged may still be asked for.</summary>
    public bool IsAwaited(string id) =>
        MarkOf(incoming, id) is not null && DateTime.UtcNow - File.GetLastWriteTimeUtc(FileOf(incoming, id)) < s_lifetime;

    public bool Has(string name, string id) => MarkOf(incoming, id) == $"{name} {id}";

    /// <summary>Deletes the copy of an earlier restore, which must not be installed afterwards.</summary>
    public void Keep(string name, string id)
    {
        incoming.List().Where(copy => copy.Name != id && Has(name, copy.Name)).ToList().ForEach(copy => incoming.Remove(copy.Name));
        DurableFile.Replace(FileOf(incoming, id), Encoding.UTF8.GetBytes($"{name} {id}"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
        DurableFile.SyncFolder(incoming.Folder);
    }

    /// <summary>Returns the new name of the replaced volume, or an empty text. Null if this node has no such copy.</summary>
    public string? Install(string name, string id, Action check)
    {
        if (Has(name, id))
        {
            return store.Install(incoming, id, name, check);
        }

        var replaced = store.LatestReplaced(name);
        if (MarkOf(store, name) == $"{name} {id}")
        {
            return replaced ?? "";
        }

        // The daemon ended between the two renames of an installation.
        return replaced is not null && MarkOf(store, replaced) == $"{name} {id}" ? store.Install(store, replaced, name, check) : null;
    }

    private static string FileOf(VolumeStore volumes, string volume) => Path.Combine(volumes.Folder, volume, "restored");

    private static string? MarkOf(VolumeStore volumes, string volume) =>
        VolumeUse.IsName(volume) && StoredPath.IsFile(FileOf(volumes, volume)) ? File.ReadAllText(FileOf(volumes, volume)) : null;
}
