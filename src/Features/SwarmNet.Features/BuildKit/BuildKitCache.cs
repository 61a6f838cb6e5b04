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
            records = [AsOneRecord(folder)];
        }

        return (records ?? []).Select(record => new DiskUsageRoutes.Usage(record.Size, record.InUse, json => Write(json, record)));
    }

    /// <summary>Returns what was removed. It starts nothing: the cache of a stopped BuildKit goes or stays as a whole.</summary>
    /// <param name="request">For a BuildKit that runs.</param>
    /// <param name="goes">Decides on a whole cache by its folder, its size and its last use.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ApiException">BuildKit cannot be had, or has failed.</exception>
    public async Task<List<UsageRecord>> PruneAsync(
        PruneRequest request, Func<string, long, DateTime, bool> goes, CancellationToken cancellationToken)
    {
        if (!IsUp)
        {
            return Folder is { } folder && AsOneRecord(folder) is var whole && goes(folder, whole.Size, whole.CreatedAt.ToDateTime())
                && await _backend.Container!.TryRemoveCacheAsync(api.Options.Volumes!, cancellationToken) ? [whole] : [];
        }

        try
        {
            using var buildKit = await _backend.OpenRunningAsync(cancellationToken);
            using var call = new Control.ControlClient(buildKit.Channel).Prune(request, cancellationToken: cancellationToken);
            return await call.ResponseStream.ReadAllAsync(cancellationToken).ToListAsync(cancellationToken);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(500, $"BuildKit has not pruned its cache: {error.Status.Detail}");
        }
    }

    /// <summary>Each build writes to the databases at the top of the folder, so they tell its last use.</summary>
    private static UsageRecord AsOneRecord(string folder) => new()
    {
        Id = "buildkit",
        Type = "regular",
        Description = "BuildKit's cache",
        Size = Math.Max(0, DiskUsageRoutes.SizeOf(folder)),
        CreatedAt = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTime(
            Directory.EnumerateFiles(folder).Append(folder).Max(File.GetLastWriteTimeUtc)),
    };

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
