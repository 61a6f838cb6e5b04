using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Backups;

namespace SwarmNet.Features.Migration;

/// <summary>Not Docker's: the daemon's part of <c>swarm migrate</c>.</summary>
internal static class MigrationRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [new("POST", "/swarm/migrate", request => MigrateAsync(api.Options.Node, request))];

    private static async Task MigrateAsync(ISwarmNode node, ApiRequest request)
    {
        var migration = MigrationRequest.Parse((await request.ReadJsonAsync()).Span);
        var key = BackupRoutes.KeyOf(request);
        var migrating = node as IMigratingNode ?? throw new ApiException(501, "this node cannot be migrated");
        var wasManager = await migrating.MigrateAsync(migration, key, CancellationToken.None);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteBoolean("WasManager", wasManager);
            json.WriteEndObject();
        });
    }
}
