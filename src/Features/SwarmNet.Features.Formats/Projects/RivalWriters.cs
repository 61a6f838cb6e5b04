using SwarmNet.Features.FileSets;
using Kind = SwarmNet.Protocol.ServiceStorage.Types.Mount.Types.Kind;
using StorageMount = SwarmNet.Protocol.ServiceStorage.Types.Mount;

namespace SwarmNet.Features.Projects;

/// <summary>A service would begin to write where another one stays and writes, and no version has declared both. Pure.</summary>
internal sealed record RivalWriters(string Newcomer, string Staying, string Storage)
{
    private static readonly string[] s_systemFolders = ["/dev", "/etc", "/proc", "/sys"];

    public string Text => $"{Newcomer} would write to {Storage} beside {Staying}, which this version does not have";

    /// <param name="running">The stack's services now.</param>
    /// <param name="wanted">The services of the version.</param>
    /// <param name="isRival">Whether a running service (second) stays, without having been declared with a wanted one (first).</param>
    public static RivalWriters? Find(
        IReadOnlyList<ServiceStorage> running, IReadOnlyList<ServiceStorage> wanted, Func<string, string, bool> isRival)
    {
        var others = running.Where(other => !other.IsJob).ExceptBy(wanted.Select(service => service.Name), other => other.Name).ToList();
        var rivals =
            from service in wanted
            let before = running.FirstOrDefault(one => one.Name == service.Name)
            from other in others
            where isRival(service.Name, other.Name)
            from storage in Shared(service, other).Except(before is null ? [] : Shared(before, other))
            select new RivalWriters(service.Name, other.Name, storage);
        return rivals.FirstOrDefault();
    }

    /// <summary>Whether a path tells about its host, as <c>/etc/localtime</c> does. Services do not exchange data there.</summary>
    public static bool IsOfSystem(string path) => Array.Exists(s_systemFolders, folder => FileManifests.IsWithin(path, folder));

    /// <summary>The volumes and hosts' paths that both write to.</summary>
    public static IEnumerable<string> Shared(ServiceStorage one, ServiceStorage other) =>
        from mine in one.Mounts.Where(HoldsData)
        from theirs in other.Mounts.Where(HoldsData)
        where mine.Source == theirs.Source
            && (FileManifests.IsWithin(mine.Subpath, theirs.Subpath) || FileManifests.IsWithin(theirs.Subpath, mine.Subpath))
        select mine.Kind == Kind.HostPath ? mine.Source : $"volume {mine.Source}";

    public static bool HoldsData(StorageMount mount) => mount.IsWritable
        && (mount.Kind != Kind.HostPath || !(IsOfSystem(mount.Source) || mount.Source.EndsWith(".sock", StringComparison.Ordinal)));
}
