using Google.Protobuf;
using SwarmNet.Linux;
using SwarmNet.Protocol;

namespace SwarmNet.Engine.Volumes;

/// <summary>The stamps of the volumes in one folder. Each is a file beside its volume's data, so it is renamed with the volume.</summary>
internal sealed class VolumeStamps(string folder)
{
    /// <summary>The volume's stamp; null if it has none. A damaged one is left in place, and forbids mounting and pruning.</summary>
    public VolumeStamp? Of(string name)
    {
        if (!VolumeStore.IsName(name) || !StoredPath.IsFile(FileOf(name)))
        {
            return null;
        }

        try
        {
            if (VolumeStamp.Parser.ParseFrom(File.ReadAllBytes(FileOf(name))) is { Id.Length: > 0, State: > 0 } stamp)
            {
                return stamp;
            }
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
        catch (IOException)
        {
            // That includes bytes which are no stamp.
        }

        return new VolumeStamp { Name = name, Id = "unreadable" };
    }

    /// <summary>The node reports whatever stamp it finds, so one that could not be synced is taken back.</summary>
    public void Write(string name, VolumeStamp stamp)
    {
        var file = FileOf(name);
        var earlier = StoredPath.IsFile(file) ? File.ReadAllBytes(file) : null;
        DurableFile.ReplaceUnsynced(file, stamp.ToByteArray(), DurableFile.Secret);
        try
        {
            DurableFile.SyncFolder(Path.Combine(folder, name));
        }
        catch (IOException)
        {
            if (earlier is null)
            {
                File.Delete(file);
            }
            else
            {
                DurableFile.ReplaceUnsynced(file, earlier, DurableFile.Secret);
            }

            throw;
        }
    }

    /// <summary>A task's refusal is temporary: the managers either set the copy aside or replace the task.</summary>
    /// <exception cref="ContainerException">The volume is not the current copy.</exception>
    public void CheckMountable(string name, bool isTask)
    {
        if (Of(name) is { } stamp && !StampRules.MayMount(name, stamp))
        {
            throw new ContainerException(StampRules.Refusal(stamp), isTask ? ContainerError.Unavailable : ContainerError.Conflict);
        }
    }

    private string FileOf(string name) => Path.Combine(folder, name, "stamp.pb");
}
