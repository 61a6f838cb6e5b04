using SwarmNet.Ca;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Volumes;

namespace SwarmNet.Features.Backups;

/// <summary>Answers <see cref="SwarmBackupCalls"/>.</summary>
internal sealed class BackupRoutes(ISwarmNode node, Func<ClusterAccess> cluster)
{
    // A backup is held in memory, as the snapshot in it is.
    private const int MaxBytes = 1 << 30;

    public IEnumerable<ApiRoute> All => [SwarmBackupCalls.Backup.MapRaw(BackupAsync), SwarmBackupCalls.Restore.Map(RestoreAsync)];

    public static IEnumerable<ApiRoute> Of(RouteContext api) => new BackupRoutes(api.Options.Node, api.Cluster).All;

    private async Task BackupAsync(ApiRequest request, None none)
    {
        _ = cluster();
        var file = (node.Manager ?? throw new ApiException(503, SwarmTexts.Starting)).CreateBackup();
        var response = request.Http.Response;
        response.ContentType = SwarmBackupCalls.Backup.MediaType;
        response.ContentLength = file.Length;
        await response.Body.WriteAsync(file, request.Aborted);
    }

    public static UnlockKey? KeyOf(ApiRequest request) =>
        request.Http.Request.Headers[SwarmBackupCalls.UnlockKeyHeader].ToString() is not { Length: > 0 } text ? null
        : UnlockKey.TryParse(text, out var key) ? key
        : throw new ApiException(400, SwarmTexts.NoUnlockKey);

    private async Task<NodeReference> RestoreAsync(ApiRequest request, SwarmRestoreQuery query, Stream body)
    {
        var key = KeyOf(request);
        var listen = query.ListenAddr.Trim();
        var restore = new SwarmRestore(
            await ReadAsync(request, body), key, listen.Length == 0 ? "0.0.0.0:2377" : listen, query.AdvertiseAddr.Trim(),
            query.DataPathAddr.Trim(), query.Force == true);

        // Restoring must not stop half-way because the client went away.
        var restorable = node as IRestorableNode ?? throw new ApiException(501, "this node cannot restore a swarm");
        return new(await restorable.RestoreAsync(restore, CancellationToken.None));
    }

    private static async Task<ReadOnlyMemory<byte>> ReadAsync(ApiRequest request, Stream body)
    {
        using var file = new MemoryStream();
        var buffer = new byte[64 << 10];
        int read;
        while ((read = await body.ReadAsync(buffer, request.Aborted)) > 0)
        {
            if (file.Length + read > MaxBytes)
            {
                throw new ApiException(413, $"a backup has at most {MaxBytes} bytes: this is none of a swarm");
            }

            file.Write(buffer, 0, read);
        }

        return file.GetBuffer().AsMemory(0, (int)file.Length);
    }
}
