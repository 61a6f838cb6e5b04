using SwarmNet.Features.FileSets;
using SwarmNet.Features.Volumes;
using Kind = SwarmNet.Protocol.ServiceStorage.Types.Mount.Types.Kind;
using StorageMount = SwarmNet.Protocol.ServiceStorage.Types.Mount;

namespace SwarmNet.Features.Projects;

/// <summary>A service gets other storage in the place of a volume that it has used, also under an earlier name. Pure.</summary>
/// <param name="Service">The service's new name.</param>
/// <param name="From">The mount that it loses.</param>
/// <param name="To">The mount that takes its place.</param>
internal sealed record VolumeSwitch(string Service, StorageMount From, StorageMount To)
{
    /// <param name="before">The services as they were last deployed.</param>
    /// <param name="after">The services of the version.</param>
    /// <param name="isDropped">Whether a service that the version lacks is gone from the project, and so may have been renamed.</param>
    public static List<VolumeSwitch> Find(
        IReadOnlyList<ServiceStorage> before, IReadOnlyList<ServiceStorage> after, Func<string, bool> isDropped)
    {
        var added = after.ExceptBy(before.Select(service => service.Name), service => service.Name).ToList();
        List<VolumeSwitch> switches = [];
        foreach (var old in before.Where(service => !service.IsGlobal))
        {
            var same = after.FirstOrDefault(service => service.Name == old.Name);
            foreach (var mount in old.Mounts.Where(one => one is { Kind: Kind.Volume, IsScratch: false } && !AnchorNames.Matches(one.Source)))
            {
                var isInUse = after.Any(service => Sees(service, mount));
                var successors = same is not null ? [same] : SuccessorsOf(old, mount, isDropped(old.Name) ? added : []);

                // A service that only reads loses nothing while another one goes on with the volume.
                if (successors.Exists(service => Sees(service, mount)) || (isInUse && !mount.IsWritable))
                {
                    continue;
                }

                switches.AddRange(
                    from service in successors
                    from replacement in Replacements(old, service, mount, isInUse)
                    select new VolumeSwitch(service.Name, mount, replacement));
            }
        }

        return switches;
    }

    /// <summary>Whether a service mounts all that the mount has.</summary>
    public static bool Sees(ServiceStorage service, StorageMount mount) =>
        service.Mounts.Any(own => own.Source == mount.Source && FileManifests.IsWithin(mount.Subpath, own.Subpath));

    /// <summary>The new services that resemble a dropped one most, by the mount's target and by their image.</summary>
    private static List<ServiceStorage> SuccessorsOf(ServiceStorage old, StorageMount mount, List<ServiceStorage> added)
    {
        if (added.Find(service => service.Mounts.Contains(mount)) is { } heir)
        {
            return [heir];
        }

        var likeness = added.GroupBy(service => (service.Mounts.Any(own => own.Target == mount.Target), service.Image == old.Image));
        return likeness.Where(group => group.Key != (false, false)).MaxBy(group => group.Key)?.ToList() ?? [];
    }

    private static IEnumerable<StorageMount> Replacements(ServiceStorage old, ServiceStorage service, StorageMount mount, bool isInUse)
    {
        if (service.Mounts.FirstOrDefault(own => own.Target == mount.Target) is { } atSameTarget)
        {
            return [atSameTarget];
        }

        // The target may have been renamed too, or a mount above it may take over.
        return service.Mounts.Where(own => !AnchorNames.Matches(own.Source))
            .Where(own => own.IsWritable && (FileManifests.IsWithin(mount.Target, own.Target) || (!isInUse && IsNew(own))));

        bool IsNew(StorageMount own) => !Sees(old, own) && old.Mounts.All(earlier => earlier.Target != own.Target);
    }
}
