using SwarmNet.Engine.Containers;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Volumes.Copying;
using FileStatus = SwarmNet.Features.Volumes.Copying.FileStatus;

namespace SwarmNet.Features.SlotVolumes;

/// <summary>A writable anonymous volume of a task's container. Its methods block.</summary>
internal sealed class AnonymousMount
{
    // sys/stat.h
    private const int TypeMask = 0xF000;
    private const int Pipe = 0x1000;
    private const int Socket = 0xC000;

    private readonly ContainerRecord _container;
    private readonly MountPoint _point;
    private readonly Mount? _asked;
    private readonly string _serviceId;

    // Null if the container runs in a Docker Engine, whose images and volume records are out of reach.
    private readonly ContainerEngine? _engine;
    private Dictionary<string, FileStatus>? _seed;

    private AnonymousMount(SwarmTask task, ContainerRecord container, MountPoint point, ContainerEngine? engine)
    {
        var path = point.Destination.TrimEnd('/');
        (_container, _point, _engine, _serviceId) = (container, point, engine, task.ServiceId);
        _asked = container.Config.Spec.Mounts.FirstOrDefault(mount => mount.Target.TrimEnd('/') == path);
        Volume = new SlotVolume { Path = path, Name = point.Volume, IsOfImage = _asked is null };
        IsOfSlot = task.SlotVolumes.Volumes.Any(volume => volume.Name == point.Volume);
    }

    public SlotVolume Volume { get; }

    /// <summary>Whether the leader knows it as a written volume of the slot.</summary>
    public bool IsOfSlot { get; }

    /// <summary>Whether removing the container would delete it.</summary>
    private bool GoesWithContainer => _asked is null or { Source: "" };

    private ImageFolder? Image => _engine is null ? null
        : new(_engine.ImageTreeOf(_container.Id), _container.ImageId, _asked?.VolumeOptions?.Nocopy == true ? null : Volume.Path);

    public static List<AnonymousMount> AllOf(SwarmTask task, ContainerRecord container, IOwnedContainers engine) =>
    [
        .. container.MountPoints.Where(point => point is { Type: "volume", IsReadOnly: false, Driver: null or "local" })
            .Where(point => SlotVolumeRules.IsName(point.Volume))
            .Select(point => new AnonymousMount(task, container, point, engine as ContainerEngine))
            .Where(mount => mount.IsOfSlot || mount._asked is null || SlotVolumeRules.IsAnonymous(mount._asked)),
    ];

    /// <summary>Whether the volume has anything but what it was created with. One that cannot be read counts as written.</summary>
    public bool IsWritten()
    {
        try
        {
            var present = FileListing.Of(_point.Source, isLive: true);
            present.Remove("/.");
            var seed = _seed ??= Image?.Statuses();
            var own = present.Where(entry => !IsOfRuntime(entry.Key, entry.Value));
            if (seed is null)
            {
                // A Docker Engine copies the image's files with their times.
                return own.Any(entry => entry.Value.ModifiedSeconds >= _container.Created.ToUnixTimeSeconds());
            }

            return !seed.Keys.All(present.ContainsKey)
                || own.Any(entry => !seed.TryGetValue(entry.Key, out var original) || !IsUnchanged(entry.Value, original));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CopyException or Engine.ContainerException)
        {
            return true;
        }
    }

    /// <summary>Makes the volume outlive its container. False if only a removal that spares all volumes would leave it.</summary>
    public bool TryDetach()
    {
        _engine?.Volumes.GiveToSlot(Volume.Name, _serviceId);
        return _engine is not null || !GoesWithContainer;
    }

    /// <summary>Does nothing in a Docker Engine. Throws <see cref="Engine.ContainerException"/> if the volume is an old copy.</summary>
    public void UseImageFiles(Action<VolumeImageFiles> use)
    {
        if (_engine is null)
        {
            return;
        }

        try
        {
            _engine.Volumes.Users.Hold(this, [Volume.Name], isTask: true);
            using var files = new VolumeImageFiles(_point.Source, Volume.Name, Image!);
            use(files);
        }
        finally
        {
            _engine.Volumes.Users.Release(this);
        }
    }

    /// <summary>An entrypoint that only gives the files to its user has written nothing that could be lost.</summary>
    private static bool IsUnchanged(FileStatus present, FileStatus original) => (present.Mode & TypeMask) == (original.Mode & TypeMask)
        && (present.IsFolder || (present.Size, present.ModifiedSeconds) == (original.Size, original.ModifiedSeconds));

    /// <summary>Sockets and pipes hold no data. The runtime makes the working folder, and the places of mounts below this one.</summary>
    private bool IsOfRuntime(string path, FileStatus status)
    {
        if ((status.Mode & TypeMask) is Pipe or Socket)
        {
            return true;
        }

        var made = _container.MountPoints.Select(point => point.Destination).Concat(_container.Config.Files.Keys)
            .Append(_container.WorkingFolder);
        return (status.IsFolder || status.Size == 0) && made.Any(place => FileManifests.IsWithin(place, Volume.Path + path));
    }
}
