using SwarmNet.Features.Deployments;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Planning;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
using SwarmNet.Manager.Files;
using StorageKind = SwarmNet.Protocol.ServiceStorage.Types.Mount.Types.Kind;

namespace SwarmNet.Features.StackBackups;

/// <summary>Finds what a deployment would give a staging copy of its original's data and traffic. Pure.</summary>
/// <param name="original">The original as it is now. It may be removed, or in another swarm.</param>
/// <param name="copy">The copy's record.</param>
internal sealed class StagingRules(StackState original, BackupRecord copy)
{
    private const string Remote = "the shared storage ";

    private readonly List<ServiceSpec> _specs = original.Services.ConvertAll(service => service.Spec);

    public static List<string> RemoteStorageOf(IEnumerable<ServiceSpec> specs) =>
        [.. specs.SelectMany(WrittenBy).Where(storage => storage.StartsWith(Remote, StringComparison.Ordinal)).Distinct()];

    /// <param name="wanted">The deployment's services, which name their networks.</param>
    /// <param name="files">The secrets and configs that it would create or update.</param>
    public IEnumerable<string> Conflicts(List<ServiceSpec> wanted, IReadOnlySet<(string Kind, string Name)> files)
    {
        List<string> storage = [.. _specs.SelectMany(spec => StorageOf(spec, WritesOrOwns)), .. Recorded(), .. copy.RemoteStorage ?? []];
        var routes = _specs.SelectMany(spec => RoutesOf(spec, original.Name)).ToHashSet();
        foreach (var spec in wanted)
        {
            foreach (var shared in WrittenBy(spec).Where(own => storage.Exists(theirs => Overlap(own, theirs))))
            {
                yield return $"{spec.Annotations.Name} would write to {shared}";
            }

            foreach (var route in RoutesOf(spec, copy.Stack).Where(routes.Contains))
            {
                yield return $"{spec.Annotations.Name} would get {route}";
            }
        }

        foreach (var file in StoredFile.All(original.View).Where(file => files.Contains((file.Kind, file.Annotations.Name))
            && file.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel) == original.Name))
        {
            yield return $"the {file.Kind} {file.Annotations.Name} would be replaced";
        }
    }

    private static bool Overlap(string one, string other) => FileManifests.IsWithin(one, other) || FileManifests.IsWithin(other, one);

    // A monitor that reads "/" has no claim on the host's paths.
    private static bool WritesOrOwns(Mount mount) => !mount.Readonly || mount.Type == Mount.Types.MountType.Volume;

    private static IEnumerable<string> WrittenBy(ServiceSpec spec) => StorageOf(spec, mount => !mount.Readonly);

    private static IEnumerable<string> StorageOf(ServiceSpec spec, Func<Mount, bool> counts) =>
        StackMounts.Of(spec).Where(counts).SelectMany(mount => StorageOf(mount, spec.Annotations.Name)).Distinct();

    private static IEnumerable<string> StorageOf(Mount mount, string service)
    {
        if (mount is { Type: Mount.Types.MountType.Volume, Source.Length: > 0 })
        {
            var name = mount.Source.Replace("{{.Service.Name}}", service, StringComparison.Ordinal);
            yield return $"volume {ProjectVolumeNames.OfSlot(name, "1")}";
        }

        var options = mount.VolumeOptions?.DriverConfig?.Options ?? [];
        var path = mount.Type == Mount.Types.MountType.Bind ? mount.Source : options.GetValueOrDefault("device");
        if (path is not null && StackMounts.IsOutside(mount))
        {
            // The other options may hold a password.
            var server = options.GetValueOrDefault("o", "").Split(',').Select(option => option.Split('=', 2))
                .FirstOrDefault(option => option is ["addr", _])?[1];
            yield return (VolumeUse.IsRemote(options) ? Remote + server : "the path ") + path.TrimEnd('/');
        }
    }

    /// <summary>After <c>down</c>, only the record knows where the original has its data.</summary>
    private IEnumerable<string> Recorded() =>
        from service in ProjectRecords.Current(original)?.Services ?? []
        from mount in service.Mounts
        where mount.IsWritable
        let type = mount.Kind == StorageKind.HostPath ? Mount.Types.MountType.Bind : Mount.Types.MountType.Volume
        from storage in StorageOf(new Mount { Type = type, Source = mount.Source }, service.Name)
        select storage;

    /// <summary>A proxy also finds a service by an alias. Every copy has the service's short name, so plans only warn of that.</summary>
    private IEnumerable<string> RoutesOf(ServiceSpec spec, string stack) => ProxyRoutes.Of(spec).Concat(
        from network in NetworkRules.Attachments(spec)
        from alias in network.Aliases.Append(spec.Annotations.Name)
        where Grammar.ProjectNames.OfService(stack, alias) != spec.Annotations.Name
        select $"the name {alias} on the network {original.View.Networks.Get(network.Target)?.Spec.Annotations.Name ?? network.Target}");
}
