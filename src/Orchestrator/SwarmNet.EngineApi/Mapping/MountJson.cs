using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>A mount. Consistency is accepted and not shown, as in Docker.</summary>
internal static class MountJson
{
    private static readonly WordTable<Mount.Types.MountType> s_types =
        new("bind volume tmpfs npipe cluster", "invalid MountType: \"%s\"", ignoreCase: true);

    private static readonly WordTable<Mount.Types.MountConsistency> s_consistencies =
        new("default consistent cached delegated", "invalid MountConsistency: \"%s\"", ignoreCase: true);

    private static readonly WordTable<Mount.Types.BindOptions.Types.MountPropagation> s_propagations =
        new("rprivate private rshared shared rslave slave", "invalid MountPropagation: \"%s\"", ignoreCase: true);

    private static readonly JsonTable<Mount.Types.BindOptions> s_bind = new("BindOptions")
    {
        { "Propagation", s_propagations, b => b.Propagation, (b, v) => b.Propagation = v },
        { "NonRecursive", b => b.Nonrecursive, (b, v) => b.Nonrecursive = v },
        { "CreateMountpoint", b => b.CreateMountpoint, (b, v) => b.CreateMountpoint = v },
        { "ReadOnlyNonRecursive", b => b.ReadonlyNonrecursive, (b, v) => b.ReadonlyNonrecursive = v },
        { "ReadOnlyForceRecursive", b => b.ReadonlyForceRecursive, (b, v) => b.ReadonlyForceRecursive = v },
    };

    private static readonly JsonTable<Mount.Types.VolumeOptions> s_volume = new("VolumeOptions")
    {
        { "NoCopy", o => o.Nocopy, (o, v) => o.Nocopy = v },
        { "Labels", o => o.Labels },
        { "Subpath", o => o.Subpath, (o, v) => o.Subpath = v },
        { "DriverConfig", CommonJson.Driver, o => o.DriverConfig, (o, v) => o.DriverConfig = v },
    };

    private static readonly JsonTable<Mount.Types.TmpfsOptions> s_tmpfs = new("TmpfsOptions")
    {
        { "SizeBytes", t => t.SizeBytes, (t, v) => t.SizeBytes = v },
        { "Mode", t => t.Mode, (t, v) => t.Mode = v },
        {
            (json, t) => json.ListIfAny("Options", TmpfsMountOptions.Read(t.Options) ?? [], WriteOption),
            (body, t) => t.Options = TmpfsMountOptions.Write(body.StringLists("Options"))
        },
    };

    public static readonly JsonTable<Mount> Table = new("Mount")
    {
        { "Type", s_types, m => m.Type, (m, v) => m.Type = v },
        { "Source", m => m.Source, (m, v) => m.Source = v },
        { "Target", m => m.Target, (m, v) => m.Target = v },
        { "ReadOnly", m => m.Readonly, (m, v) => m.Readonly = v },
        (body, m) => m.Consistency = s_consistencies.Read(body.String("Consistency")),
        { "BindOptions", s_bind, m => m.BindOptions, (m, v) => m.BindOptions = v },
        { "VolumeOptions", s_volume, m => m.VolumeOptions, (m, v) => m.VolumeOptions = v },
        { "TmpfsOptions", s_tmpfs, m => m.TmpfsOptions, (m, v) => m.TmpfsOptions = v },
        { "ClusterOptions", new("ClusterOptions"), m => m.Type == Mount.Types.MountType.Cluster },
    };

    public static void Write(Utf8JsonWriter json, Mount mount) => Table.Write(json, mount);

    public static Mount Read(GoObject body) => Table.Read(body);

    private static void WriteOption(Utf8JsonWriter json, IEnumerable<string> option)
    {
        json.WriteStartArray();
        foreach (var part in option)
        {
            json.WriteStringValue(part);
        }

        json.WriteEndArray();
    }
}
