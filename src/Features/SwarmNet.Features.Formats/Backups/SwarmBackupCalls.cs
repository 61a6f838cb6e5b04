using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using SwarmNet.Features.Volumes;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Backups;

/// <summary>The backup and the restore of a whole swarm.</summary>
internal static class SwarmBackupCalls
{
    /// <summary>The header with the unlock key, because URLs are logged.</summary>
    public const string UnlockKeyHeader = "X-Swarm-Unlock-Key";

    /// <summary>Gives the swarm's backup file.</summary>
    public static readonly Call<None, None, Stream> Backup =
        new("GET /swarm/backup", Admin, RouteScope.Swarm, FeatureJson.Wire) { MediaType = "application/octet-stream" };

    /// <summary>Makes this node the only manager of a backup's swarm. A sealed backup needs its key in <c>X-Swarm-Unlock-Key</c>.</summary>
    public static readonly Call<SwarmRestoreQuery, Stream, NodeReference> Restore =
        new("POST /swarm/restore", Admin, RouteScope.Node, FeatureJson.Wire) { MediaType = "application/octet-stream" };
}

/// <summary>The addresses are those of <c>swarm init</c>.</summary>
internal sealed record SwarmRestoreQuery(
    [property: JsonPropertyName("listenAddr")] string ListenAddr = "",
    [property: JsonPropertyName("advertiseAddr")] string AdvertiseAddr = "",
    [property: JsonPropertyName("dataPathAddr")] string DataPathAddr = "",
    bool? Force = null);
