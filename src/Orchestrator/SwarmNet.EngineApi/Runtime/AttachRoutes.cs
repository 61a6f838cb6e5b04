using System.Globalization;
using System.Text;
using Microsoft.AspNetCore.Http;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Logs;
using SwarmNet.EngineApi.Streams;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Clients at a container's own terminal or streams, also before it is started.</summary>
internal sealed class AttachRoutes(IContainerEngine? engine, LocalEvents events)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/containers/{id}/attach", AttachRawAsync),
        new("GET", "/containers/{id}/attach/ws", request => AttachAsync(request, isWebSocket: true)),
        new("POST", "/containers/{id}/resize", ResizeAsync),
    ];

    /// <summary>A side of a terminal's size.</summary>
    public static ushort Size(ApiRequest request, string name) => ushort.TryParse(request.Query(name), NumberStyles.None, CultureInfo.InvariantCulture, out var size)
        ? size
        : throw new ApiException(400, $"invalid value for \"{name}\": {request.Query(name)}");

    /// <summary>The keys that leave a terminal; null where there is none.</summary>
    /// <param name="text">As they were asked for; empty for Docker's own.</param>
    /// <param name="hasTerminal">Whether there is one.</param>
    public static DetachKeys? Keys(string text, bool hasTerminal)
    {
        try
        {
            return hasTerminal ? new DetachKeys(text) : null;
        }
        catch (FormatException)
        {
            throw new ApiException(400, $"Invalid detach keys ({text}) provided");
        }
    }

    /// <summary>Docker answers this route's refusals in plain text, because the client expects a raw stream.</summary>
    private async Task AttachRawAsync(ApiRequest request)
    {
        try
        {
            await AttachAsync(request, isWebSocket: false);
        }
        catch (ApiException e) when (request.Http.Response is { HasStarted: false } response)
        {
            (response.StatusCode, response.ContentType) = (e.Status, "application/vnd.docker.raw-stream");

            // Old clients read the connection itself, and would print the lengths of chunks.
            var text = Encoding.UTF8.GetBytes(e.Message + "\r\n");
            response.ContentLength = text.Length;
            await response.Body.WriteAsync(text, request.Aborted);
        }
    }

    private async Task AttachAsync(ApiRequest request, bool isWebSocket)
    {
        var container = ContainerRoutes.Find(engine, request);
        if (container.State == ContainerState.Paused)
        {
            throw new ApiException(409, "You cannot attach to a paused container, unpause it first");
        }

        var keys = Keys(request.Query("detachKeys"), container.Config.Spec.Tty);
        var hasInput = request.QueryFlag("stdin") && container.Config.Spec.OpenStdin;
        var (hasOutput, hasError) = (request.QueryFlag("stdout"), request.QueryFlag("stderr"));

        // Before the answer: what the container writes from its start on is what the client waits for.
        await using var process = engine!.Attach(container.Id);
        events.Container("attach", container);
        using IProcessClient client = isWebSocket ? await WebSocketClient.TakeAsync(request)
            : await HijackedClient.TakeAsync(request, isFramed: !container.Config.Spec.Tty, skipsBody: true);
        var end = StreamEnd.Complete;
        if (request.QueryFlag("logs"))
        {
            await foreach (var line in engine.ReadLogAsync(container.Id, new ContainerLogQuery { Output = hasOutput, Error = hasError }, CancellationToken.None))
            {
                var stream = line.IsError ? LogFrame.Stderr : LogFrame.Stdout;
                await client.SendAsync(client.IsFramed ? LogFrame.Of(stream, line.Line.Span) : line.Line);
            }
        }

        if (request.QueryFlag("stream"))
        {
            // The Docker CLI keeps the detach keys to itself, and closes the connection. As in Docker, the end of a client's input
            // detaches it unless that ends the container's input too.
            var leavesAtEnd = container.Config.Spec.Tty || !container.Config.Host.StdinOnce;
            end = await AttachPump.RunAsync(client, process, hasInput, keys, hasOutput, hasError, leavesAtEnd);
            if (keys?.AreTyped == true)
            {
                events.Container("detach", container);
            }
        }

        await client.EndAsync(end);
    }

    private Task ResizeAsync(ApiRequest request)
    {
        var container = ContainerRoutes.Find(engine, request);
        if (!container.IsRunning)
        {
            throw new ApiException(409, $"cannot resize a stopped container: container {container.Id} is not running");
        }

        engine!.Resize(container.Id, Size(request, "h"), Size(request, "w"));
        events.Container("resize", container, ("height", request.Query("h")), ("width", request.Query("w")));
        return request.WriteEmptyAsync(200);
    }
}
