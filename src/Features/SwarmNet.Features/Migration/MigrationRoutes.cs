using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Backups;

namespace SwarmNet.Features.Migration;

/// <summary>Not Docker's: the daemon's part of <c>swarm migrate</c>.</summary>
internal static class MigrationRoutes
{
    public static IEnumerable<ApiRoute> Of(RouteContext api) =>
        [MigrationCalls.Migrate.Map((request, _, body) => MigrateAsync(api.Options.Node, request, body))];

    private static async Task<MigrationAnswer> MigrateAsync(ISwarmNode node, ApiRequest request, MigrationRequest migration)
    {
        if (migration.DockerRoot is not ['/', ..] || !Enum.IsDefined(migration.Action))
        {
            throw new ApiException(400, "a migration needs an Action, and an absolute path as DockerRoot");
        }

        var key = BackupRoutes.KeyOf(request);
        var migrating = node as IMigratingNode ?? throw new ApiException(501, "this node cannot be migrated");
        return new(await migrating.MigrateAsync(migration, key, CancellationToken.None));
    }
}
