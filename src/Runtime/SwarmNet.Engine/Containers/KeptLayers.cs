using SwarmNet.Engine.Registry;
using SwarmNet.Engine.Volumes;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// Passes a writable layer on among containers that follow each other. It is exchanged for an empty one in a single step, so after a
/// crash the newest container whose layer has files is the one that has it.
/// </summary>
internal sealed class KeptLayers(ContainerTable containers)
{
    private readonly KeyedLock _lines = new();

    /// <summary>Gives a container that has never started the layer of its predecessor. False if that is still running.</summary>
    public async Task<bool> TryTakeAsync(string id, CancellationToken cancellationToken)
    {
        var heir = containers.Get(id);
        using var line = await _lines.EnterAsync(LineOf(heir), cancellationToken);
        try
        {
            return HasFiles(heir) || Relatives(heir).Find(HasFiles) is not { } holder
                || await TryExchangeAsync(holder, heir, cancellationToken);
        }
        catch (IOException e)
        {
            throw new ContainerException($"the files of the container before it cannot be taken over: {e.Message}", inner: e);
        }
    }

    /// <summary>Before a container is removed, leaves its layer with another one of its line, where the next one finds it.</summary>
    public async Task PassOnAsync(Container leaving, CancellationToken cancellationToken)
    {
        if (leaving.Owner.Length == 0)
        {
            return;
        }

        using var line = await _lines.EnterAsync(LineOf(leaving), cancellationToken);
        var relatives = Relatives(leaving);
        if (relatives.Count > 0 && HasFiles(leaving) && !relatives.Exists(HasFiles))
        {
            // One that is only prepared may be made anew.
            await TryExchangeAsync(leaving, relatives.Find(one => one.File.StartedAt is not null) ?? relatives[0], cancellationToken);
        }
    }

    private static string LineOf(Container container) => container.File.Config.LayerOwner ?? container.Owner;

    private static string LayerOf(Container container) => Path.Combine(container.Folder, "upper");

    private static bool HasFiles(Container container)
    {
        try
        {
            return Directory.EnumerateFileSystemEntries(LayerOf(container)).Any();
        }
        catch (DirectoryNotFoundException)
        {
            // The container is being removed.
            return false;
        }
    }

    /// <summary>False if one of the two has a process, or has been removed.</summary>
    private static async Task<bool> TryExchangeAsync(Container holder, Container heir, CancellationToken cancellationToken)
    {
        using var holderTurn = await ContainerTurn.TakeAsync(holder, cancellationToken);
        using var heirTurn = await ContainerTurn.TakeAsync(heir, cancellationToken);
        if (holderTurn.HasProcess || heirTurn.HasProcess || holderTurn.State is null || heirTurn.State is null)
        {
            return false;
        }

        // A power cut must not leave the layer in a folder that is no container.
        DurableFile.SyncFolder(heir.Folder);
        DurableFile.SyncFolder(Path.GetDirectoryName(heir.Folder)!);
        VolumeStore.Exchange(LayerOf(holder), LayerOf(heir));
        return true;
    }

    /// <summary>The other containers of its line, newest first. A layer fits only the image that it was written over.</summary>
    private List<Container> Relatives(Container container) =>
    [
        .. containers.All.Where(other => other != container && !other.IsLeaving && LineOf(other) == LineOf(container))
            .Where(other => other.File.ImageId == container.File.ImageId).OrderByDescending(other => other.File.Created),
    ];
}
