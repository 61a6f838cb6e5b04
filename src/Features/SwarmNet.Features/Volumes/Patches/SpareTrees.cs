using SwarmNet.Engine.Volumes;
using SwarmNet.Linux;

namespace SwarmNet.Features.Volumes.Patches;

/// <summary>
/// Keeps the standby copy that a later one has replaced. The two share all but the last changes, so the next copy is made from this tree,
/// and no link has to be made or removed for an unchanged file.
/// </summary>
internal sealed class SpareTrees(VolumeStore store)
{
    public bool HasAny => Directory.Exists(Folder) && Directory.EnumerateDirectories(Folder).Any();

    private string Folder => Path.Combine(store.Folder, ".spares");

    private string Discarded => Path.Combine(store.Folder, ".discarded");

    /// <summary>Where the volume's spare tree is, if it has one.</summary>
    public string TreeOf(string name) => DataOf(Path.Combine(Folder, name));

    /// <summary>Takes a copy out of the store before it deletes it, so that neither a report nor a crash shows a part of it.</summary>
    public void Discard(string volume)
    {
        lock (store.LockOf(Folder))
        {
            Remove(Discarded);
            store.MoveOut(volume, Discarded);
            Remove(Discarded);
        }
    }

    public void RemoveAll()
    {
        lock (store.LockOf(Folder))
        {
            Array.ForEach(HasAny ? Directory.GetDirectories(Folder) : [], Remove);
        }
    }

    /// <summary>Takes a standby copy out of the store. One that cannot serve again is deleted.</summary>
    public void Keep(VolumeRecord standby, string name)
    {
        // A quota belongs to its volume's folder.
        if (standby.Options.Count > 0)
        {
            store.Remove(standby.Name);
            return;
        }

        lock (store.LockOf(Folder))
        {
            var spare = Path.Combine(Directory.CreateDirectory(Folder).FullName, name);
            Remove(spare);
            store.MoveOut(standby.Name, spare);
            if (FileSystems.IsSubvolume(DataOf(spare)) || CopyReceiver.RecordOf(DataOf(spare)) is null)
            {
                Remove(spare);
            }
        }
    }

    /// <summary>Moves the volume's spare tree to a path, if it has one of that snapshot.</summary>
    public bool TryTake(string name, string snapshot, string path)
    {
        lock (store.LockOf(Folder))
        {
            var spare = Path.Combine(Folder, name);
            try
            {
                if (CopyReceiver.RecordOf(DataOf(spare))?.Snapshot != snapshot)
                {
                    return false;
                }

                Directory.Move(DataOf(spare), path);
                return true;
            }
            finally
            {
                Remove(spare);
            }
        }
    }

    /// <summary>Deletes the trees of volumes that have no standby copy here any more.</summary>
    public void RemoveUnused()
    {
        var spares = Directory.Exists(Folder) ? Directory.GetDirectories(Folder) : [];
        var used = (spares.Length == 0 ? [] : store.List()).Select(volume => store.Stamps.Of(volume.Name))
            .Where(stamp => stamp?.State == VolumeStamp.Types.State.Standby).Select(stamp => stamp!.Name).ToHashSet();
        lock (store.LockOf(Folder))
        {
            spares.Where(spare => !used.Contains(Path.GetFileName(spare))).ToList().ForEach(Remove);
            Remove(Discarded);
        }
    }

    private static string DataOf(string spare) => Path.Combine(spare, "_data");

    /// <summary>The record goes first, so that a tree that is only partly deleted is never used.</summary>
    private static void Remove(string spare)
    {
        FileTree.Remove(CopyReceiver.RecordFile(DataOf(spare)));
        FileSystems.Remove(DataOf(spare));
        FileTree.Remove(spare);
    }
}
