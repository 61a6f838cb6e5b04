using System.Text.Json;
using Grpc.Core;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Runtime;
using SwarmNet.Features.BuildKit.Wire;

namespace SwarmNet.Features.BuildKit;

/// <summary>BuildKit's cache, for <c>system df</c> and <c>builder prune</c>.</summary>
internal sealed class BuildKitCache(RouteContext api)
{
    private static readonly TimeSpan s_listTimeout = TimeSpan.FromSeconds(20);

    private readonly BuildKitBackend _backend = BuildKitBackend.Of(api);

    private bool IsUp => _backend.IsServed && _backend.Container?.IsRunning != false;

    /// <summary>Null if the daemon's own BuildKit has no cache.</summary>
    private string? Folder => _backend.Container is null ? null : api.Options.Volumes?.Find(BuildKitContainer.CacheVolume)?.Path;

    /// <summary>Docker's filters, as BuildKit spells them. Those for the age are a field of their own.</summary>
    public static IEnumerable<string> FiltersOf(ApiFilters filters)
    {
        var terms = (
            from key in filters.Keys
            where key is "id" or "parent" or "type" or "description" or "inuse" or "shared" or "private"
            from value in filters.Values(key).DefaultIfEmpty()
            select value is null ? key : $"{key}{(key == "id" ? "~=" : "==")}\"{JsonEncodedText.Encode(value)}\"").ToList();
        return terms.Count > 0 ? [string.Join(',', terms)] : [];
    }

    /// <summary>It starts nothing. The cache of a BuildKit that does not answer is one record, if it is on this node.</summary>
    public async Task<IEnumerable<DiskUsageRoutes.Usage>> ListAsync(CancellationToken cancellationToken)
    {
        var records = IsUp ? await TryAskAsync(cancellationToken) : null;
        if (records is null && Folder is { } folder)
        {
            var (size, changed) = (Math.Max(0, DiskUsageRoutes.SizeOf(folder)), Directory.GetLastWriteTimeUtc(folder));
            var time = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTime(changed);
            records = [new() { Id = "buildkit", Type = "regular", Description = "BuildKit's cache", Size = size, CreatedAt = time }];
        }

        return (records ?? []).Select(record => new DiskUsageRoutes.Usage(record.Size, record.InUse, json => Write(json, record)));
    }

    /// <summary>Returns what was removed. It starts the daemon's own BuildKit only if that has a cache.</summary>
    /// <exception cref="ApiException">BuildKit cannot be had, or has failed.</exception>
    public async Task<List<UsageRecord>> PruneAsync(PruneRequest request, CancellationToken cancellationToken)
    {
        if (!_backend.IsServed || (!IsUp && Folder is null))
        {
            return [];
        }

        try
        {
            using var buildKit = await _backend.OpenAsync(cancellationToken);
            using var call = new Control.ControlClient(buildKit.Channel).Prune(request, cancellationToken: cancellationToken);
            return await call.ResponseStream.ReadAllAsync(cancellationToken).ToListAsync(cancellationToken);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(500, $"BuildKit has not pruned its cache: {error.Status.Detail}");
        }
    }

    private static void Write(Utf8JsonWriter json, UsageRecord record)
    {
        json.WriteStartObject();
        json.WriteString("ID", record.Id);
        json.StringListIfAny("Parents", record.Parents);
        json.WriteString("Type", record.Type);
        json.WriteString("Description", record.Description);
        json.WriteBoolean("InUse", record.InUse);
        json.WriteBoolean("Shared", record.Shared);
        json.WriteNumber("Size", record.Size);
        json.WriteString("CreatedAt", GoTime.Format(record.CreatedAt));
        json.StringIfAny("LastUsedAt", record.LastUsedAt is null ? null : GoTime.Format(record.LastUsedAt));
        json.WriteNumber("UsageCount", record.UsageCount);
        json.WriteEndObject();
    }

    private async Task<IList<UsageRecord>?> TryAskAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(s_listTimeout, api.Options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            using var buildKit = await _backend.OpenRunningAsync(either.Token);
            return (await new Control.ControlClient(buildKit.Channel).DiskUsageAsync(new(), cancellationToken: either.Token)).Records;
        }
        catch (Exception error) when (error is RpcException or ApiException or Engine.ContainerException or OperationCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
