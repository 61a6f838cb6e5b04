using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Logs;
using SwarmNet.Linux;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>The routes under <c>/containers</c> that list, show, stop and remove; others are in classes of their own.</summary>
internal sealed class ContainerRoutes(
    IContainerEngine? engine, VolumeStore? volumes, Func<string, ImageRecord> image, TimeProvider time, LocalEvents events,
    Engine.Networks.ILocalNetworks? networks)
{
    private const int KillSignal = 9;

    private readonly ExecRoutes _execs = new(engine, events);
    private readonly SpareContainers _spare = new(time.GetUtcNow());

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/containers/json", ListAsync),
        new("POST", "/containers/prune", PruneAsync),
        new("GET", "/containers/{id}/json", request => InspectAsync(request, request["id"])),
        new("GET", "/containers/{id}/{alias}/json", request => InspectAsync(request, $"{request["id"]}/{request["alias"]}")),
        new("GET", "/containers/{id}/logs", LogsAsync),
        new("POST", "/containers/{id}/stop", StopAsync),
        new("POST", "/containers/{id}/kill", KillAsync),
        new("DELETE", "/containers/{id}", RemoveAsync),
        new("DELETE", "/containers/{id}/{alias}", UnlinkAsync),
        .. new RunRoutes(engine, volumes, networks, image).All,
        .. new AttachRoutes(engine, events).All,
        .. _execs.All,
        .. new FileRoutes(engine, events).All,
        .. new WatchRoutes(engine, time, events).All,
    ];

    /// <summary>The container with a whole id, a name, a prefix of an id, or a kept host name. Throws the 404.</summary>
    public static ContainerRecord Find(IContainerEngine? engine, string key)
    {
        var all = engine?.List() ?? [];
        var name = key.TrimStart('/');
        if ((all.FirstOrDefault(container => container.Id == key) ?? all.FirstOrDefault(container => container.Name == name)) is { } exact)
        {
            return exact;
        }

        if (name.Split('/') is [var parent, var alias]
            && LinksOf(all.Where(container => container.Name == parent))
                .FirstOrDefault(link => link.Name == $"/{parent}/{alias}") is { Target: { } target })
        {
            return Find(engine, target.Replace('/', ' '));
        }

        var byId = all.Where(container => key.Length > 0 && container.Id.StartsWith(key, StringComparison.Ordinal)).Take(2).ToList();
        return (byId.Count > 0 ? byId : KeptHostnames.Matches(engine, key)) switch
        {
            [var one] => one,
            [] => throw new ApiException(404, $"No such container: {key}"),
            _ => throw new ApiException(400, $"Multiple IDs found with provided prefix: {key}"),
        };
    }

    /// <summary>The container that a request's path names.</summary>
    public static ContainerRecord Find(IContainerEngine? engine, ApiRequest request) =>
        Find(engine, KeptHostnames.ForCaller(engine, request, request["id"]));

    /// <summary>Finds a container for what only a standalone container allows.</summary>
    public static ContainerRecord FindOwn(IContainerEngine? engine, string key, string action)
    {
        var container = Find(engine, key);
        return container.Config.Owner.Length == 0 ? container : throw new ApiException(
            409,
            $"cannot {action} container {key}: it is a task of the swarm, which starts and removes it: \"docker kill\" has the task replaced, \"docker service update\" changes all, \"docker service rm\" removes all");
    }

    /// <summary>The signal of a request; null for the container's own.</summary>
    public static int? Signal(ApiRequest request) => request.Query("signal") is not { Length: > 0 } name ? null
        : SignalNames.TryParse(name, out var signal) ? signal : throw new ApiException(400, $"invalid signal: {name}");

    /// <summary>The grace period of a request; null for the container's own.</summary>
    public static TimeSpan? Grace(ApiRequest request) => Number(request.Query("t")) switch
    {
        null => null,
        < 0 => Timeout.InfiniteTimeSpan,
        { } seconds => TimeSpan.FromSeconds(seconds),
    };

    private static IEnumerable<(string Target, string Name)> LinksOf(IEnumerable<ContainerRecord> containers) =>
        containers.SelectMany(c => c.Config.Host.RequestOf("bridge").Links, (c, link) => (link.Container, $"/{c.Name}/{link.Alias}"));

    private Task ListAsync(ApiRequest request)
    {
        var filters = request.Filters();
        var isWanted = ContainerFilter.Of(filters, engine, FindImage, key => KeptHostnames.ForCaller(engine, request, key));
        var limit = Number(request.Query("limit")) is > 0 and var asked ? asked : int.MaxValue;
        var all = request.QueryFlag("all") || limit != int.MaxValue || filters.Values("status").Count > 0;
        var containers = (engine?.List() ?? []).Where(
            container => (all || container.IsRunning || container.State == ContainerState.Restarting) && isWanted(container));
        var now = time.GetUtcNow();
        var details = new ListDetails(
            LinksOf(engine?.List() ?? []).ToLookup(l => l.Target, l => l.Name), request.Has(46), request.Has(52),
            one => one.Config.Owner.Length > 0 || one.ImageId.Length == 0 || FindImage(one.Image)?.Id == one.ImageId
                ? one.Image : one.ImageId);
        var hasSize = request.QueryFlag("size");
        return request.WriteListAsync(
            containers.Take(limit),
            (json, container) => ContainerJson.WriteSummary(
                json, container, now, hasSize ? DiskUsageRoutes.SizeOf(container.ChangesFolder) : null,
                hasSize ? FindImage(container.ImageId)?.SizeBytes ?? 0 : 0, details));
    }

    private Task InspectAsync(ApiRequest request, string name)
    {
        var container = Find(engine, KeptHostnames.ForCaller(engine, request, name));
        var defaults = FindImage(container.ImageId)?.Config.Config;
        return request.WriteJsonAsync(
            200, json => ContainerJson.Write(json, container, defaults, _execs.IdsOf(container), oldAliases: !request.Has(45)));
    }

    private async Task LogsAsync(ApiRequest request)
    {
        var query = LogQuery.Of(request, isOfContainer: true);
        var container = Find(engine, request);
        var isFramed = !container.Config.Spec.Tty;
        var lines = engine!.ReadLogAsync(container.Id, query.ToContainer(), request.Aborted);
        var body = await request.StartStreamAsync(LogStreamWriter.ContentType(request.Version, isFramed));
        var writer = new LogStreamWriter(body, query, isFramed);
        var details = writer.DetailsOf(container.LogAttributes);
        var until = query.Until?.ToDateTimeOffset() ?? DateTimeOffset.MaxValue;
        await writer.CopyAsync(
            lines.TakeWhile(line => line.Time <= until),
            line => writer.Write(
                line.IsError ? LogFrame.Stderr : LogFrame.Stdout, Timestamp.FromDateTimeOffset(line.Time), details, line.Line.Span),
            request.Aborted);
    }

    private async Task StopAsync(ApiRequest request)
    {
        var container = Find(engine, request);

        // It goes on when the client disconnects.
        var stop = engine!.TryStopAsync(container.Id, Signal(request), Grace(request), CancellationToken.None);
        await request.WriteEmptyAsync(await stop.WaitAsync(request.Aborted) ? 204 : 304);
    }

    private async Task KillAsync(ApiRequest request)
    {
        var container = Find(engine, request);
        if (!await engine!.TryKillAsync(container.Id, Signal(request) ?? KillSignal, CancellationToken.None).WaitAsync(request.Aborted))
        {
            throw new ApiException(409, $"cannot kill container: {request["id"]}: container {container.Id} is not running");
        }

        await request.WriteEmptyAsync(204);
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        var container = Find(engine, request);
        if (request.QueryFlag("link"))
        {
            throw new ApiException(400, $"a link is named CONTAINER/ALIAS, and not {request["id"]}");
        }

        await engine!.RemoveAsync(container.Id, request.QueryFlag("force"), request.QueryFlag("v"), CancellationToken.None)
            .WaitAsync(request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    /// <summary><c>docker rm --link CONTAINER/ALIAS</c>.</summary>
    private async Task UnlinkAsync(ApiRequest request)
    {
        if (!request.QueryFlag("link"))
        {
            throw new ApiException(404, $"No such container: {request["id"]}/{request["alias"]}");
        }

        await engine!.UnlinkAsync(FindOwn(engine, request["id"], "unlink").Id, request["alias"], request.Aborted);
        await request.WriteEmptyAsync(204);
    }

    private async Task PruneAsync(ApiRequest request)
    {
        var isPrunable = request.Filters().Allow("until", "label", "label!").Prunable(time.GetUtcNow());
        var (removed, bytes) = (new List<string>(), 0L);
        foreach (var container in _spare.Among(engine?.List() ?? [], time.GetUtcNow()).Where(c => isPrunable(c.Labels, c.Created)))
        {
            var size = DiskUsageRoutes.SizeOf(container.ChangesFolder);
            try
            {
                await engine!.RemoveAsync(container.Id, force: false, withVolumes: false, request.Aborted);
                removed.Add(container.Id);
                bytes += size;
            }
            catch (ContainerException e) when (e.Error is ContainerError.Conflict or ContainerError.NotFound)
            {
                // Another request has started or removed it meanwhile.
            }
        }

        events.Pruned("container", bytes);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            Json.GoJsonWriter.StringList(json, "ContainersDeleted", removed);
            json.WriteNumber("SpaceReclaimed", bytes);
            json.WriteEndObject();
        });
    }

    private Engine.Images.ImageRecord? FindImage(string name)
    {
        try
        {
            return image(name);
        }
        catch (Exception e) when (e is Engine.Images.ImageException or ApiException)
        {
            return null;
        }
    }

    private static int? Number(string text) => text.Length == 0
        ? null
        : int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw new ApiException(400, $"strconv.Atoi: parsing \"{text}\": invalid syntax");
}
