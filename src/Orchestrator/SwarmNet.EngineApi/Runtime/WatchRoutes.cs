using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Looking at running containers: what they use, their processes, their end.</summary>
internal sealed class WatchRoutes(IContainerEngine? engine, TimeProvider time, LocalEvents events)
{
    private static readonly TimeSpan _period = TimeSpan.FromSeconds(1);

    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/containers/{id}/stats", StatsAsync),
        new("GET", "/containers/{id}/top", TopAsync),
        new("POST", "/containers/{id}/wait", WaitAsync),
    ];

    private async Task StatsAsync(ApiRequest request)
    {
        var container = ContainerRoutes.Find(engine, request);
        var isStream = request.Query("stream").Length == 0 || request.QueryFlag("stream");
        var before = isStream || request.QueryFlag("one-shot") ? null : Read(container);
        if (before is not null)
        {
            // Two looks, so that the processor's share can be told.
            await Task.Delay(_period, time, request.Aborted);
        }

        var body = await request.StartStreamAsync("application/json");
        do
        {
            // A container that does not run uses nothing.
            var now = Read(container) ?? (time.GetUtcNow(), new ContainerStats());
            var last = before;
            await request.WriteMessageAsync(body, json =>
            {
                StatsJson.Write(json, container, now, last);
                json.StringIfAny("os_type", request.Has(52) ? "linux" : null);
            });
            before = now;
            if (isStream)
            {
                await Task.Delay(_period, time, request.Aborted);
            }
        }
        while (isStream && engine!.List().Any(c => c.Id == container.Id && c.State != ContainerState.Exited));
    }

    private (DateTimeOffset Time, ContainerStats Stats)? Read(ContainerRecord container)
    {
        try
        {
            return engine!.ReadStats(container.Id) is { } stats ? (time.GetUtcNow(), stats) : null;
        }
        catch (ContainerException e) when (e.Error == ContainerError.NotFound)
        {
            return null;
        }
    }

    private async Task TopAsync(ApiRequest request)
    {
        var container = ContainerRoutes.Find(engine, request);
        if (!container.IsRunning)
        {
            throw new ApiException(409, $"Container {container.Id} is not running");
        }

        var arguments = request.Query("ps_args") is { Length: > 0 } given ? given : "-ef";
        var table = await engine!.ListProcessesAsync(container.Id, arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries), request.Aborted);
        events.Container("top", container);
        await request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.StringList("Titles", table[0]);
            json.WriteStartArray("Processes");
            foreach (var process in table.Skip(1))
            {
                json.WriteStartArray();
                foreach (var cell in process)
                {
                    json.WriteStringValue(cell);
                }

                json.WriteEndArray();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    private async Task WaitAsync(ApiRequest request)
    {
        var container = ContainerRoutes.Find(engine, request);
        var condition = request.Query("condition") switch
        {
            "" or "not-running" => WaitCondition.NotRunning,
            "next-exit" => WaitCondition.NextExit,
            "removed" => WaitCondition.Removed,
            var other => throw new ApiException(400, $"invalid condition: \"{other}\""),
        };

        // The client goes on when it has the answer's head, for example to start the container.
        var code = engine!.WaitAsync(container.Id, condition, request.Aborted);
        var body = await request.StartStreamAsync("application/json");
        var exitCode = await code;
        await request.WriteMessageAsync(body, json => json.WriteNumber("StatusCode", exitCode));
    }
}
