using SwarmNet.Engine.Containers;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>A writable anonymous volume of a task's container, and what is known of its contents. Its methods block.</summary>
internal sealed class AnonymousMount
{
    private readonly SwarmTask _task;
    private readonly ContainerVolume _mounted;

    private AnonymousMount(SwarmTask task, ContainerVolume mounted)
    {
        (_task, _mounted) = (task, mounted);
        var inherited = task.SlotVolumes.Volumes.FirstOrDefault(volume => volume.Name == mounted.Point.Volume);
        IsOfSlot = inherited is not null;
        Volume = inherited ?? new SlotVolume
        {
            Path = mounted.Target,
            Name = mounted.Point.Volume,
            IsOfImage = mounted.Asked is null,
            Contents = VolumeContents.Unchanged,
        };
    }

    /// <summary>As it was last found. The object is replaced, and never changed.</summary>
    public SlotVolume Volume { get; private set; }

    /// <summary>Whether the leader knows it as a written volume of the slot.</summary>
    public bool IsOfSlot { get; }

    /// <summary>Whether the leader must hear of <see cref="Volume"/>.</summary>
    public bool IsNews { get; private set; }

    public MountRole Role => MountRules.Classify(_task.Spec.Container, Volume);

    public string Folder => _mounted.Point.Source;

    /// <summary>Whether it has data beside the program of another image than the container's.</summary>
    public bool HidesRelease =>
        Role == MountRole.Mixed && HiddenRelease.IsOther(Volume, _task.Spec.Container.Image, _mounted.Container.ImageId);

    public static List<AnonymousMount> AllOf(SwarmTask task, ContainerRecord container, IOwnedContainers engine) =>
    [
        .. ContainerVolume.AllOf(container, engine).Where(mounted => SlotVolumeRules.IsName(mounted.Point.Volume))
            .Select(mounted => new AnonymousMount(task, mounted))
            .Where(mount => mount.IsOfSlot || mount._mounted.Asked is not { } asked || SlotVolumeRules.IsAnonymous(asked)),
    ];

    public void Look()
    {
        var findsCopies = MountRules.OriginOf(_task.Spec.Container, Volume) == MountOrigin.Image;
        Take(_mounted.Inspect(findsCopies, isNew: !IsOfSlot));
    }

    /// <summary>Notes what the volume has. Data stays data when a task empties it, and a database stays one.</summary>
    public void Take(Inspection found)
    {
        var contents = (Volume.Contents, found.Contents) switch
        {
            (VolumeContents.Database, _) or (VolumeContents.Data, VolumeContents.Unchanged) => Volume.Contents,

            // Without the image, nothing tells that a task has removed its files.
            (VolumeContents.Unknown, VolumeContents.Unchanged) when _mounted.Engine is null => VolumeContents.Data,
            _ => found.Contents,
        };
        var next = new SlotVolume(Volume) { Contents = contents };
        if (found.HasCopies && next.CopiedImageId.Length == 0)
        {
            (next.CopiedImage, next.CopiedImageId) = (_task.Spec.Container.Image, _mounted.Container.ImageId);
        }

        if (!next.Equals(Volume))
        {
            Volume = next;
            IsNews |= IsOfSlot || Role.IsData;
        }
    }

    /// <summary>Makes the volume outlive its container. False if only a removal that spares all volumes would leave it.</summary>
    public bool TryDetach()
    {
        _mounted.Engine?.Volumes.GiveToSlot(Volume.Name, _task.ServiceId);
        return _mounted.Engine is not null || _mounted.Asked is { Source.Length: > 0 };
    }

    /// <summary>Does nothing in a Docker Engine. Throws <see cref="Engine.ContainerException"/> if the volume is an old copy.</summary>
    public void UseImageFiles(Action<VolumeImageFiles> use)
    {
        if (_mounted.Engine is not { } engine)
        {
            return;
        }

        try
        {
            engine.Volumes.Users.Hold(this, [Volume.Name], isTask: true);
            using var files = new VolumeImageFiles(Folder, Volume.Name, _mounted.Image!);
            use(files);
        }
        finally
        {
            engine.Volumes.Users.Release(this);
        }
    }
}
