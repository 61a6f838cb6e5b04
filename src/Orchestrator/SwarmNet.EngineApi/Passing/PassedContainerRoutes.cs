using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.DockerEngine;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Runtime;

namespace SwarmNet.EngineApi.Passing;

/// <summary>What is asked of another engine's containers where that engine alone would have it wrong: the networks of the swarm are ours.</summary>
internal sealed class PassedContainerRoutes(EngineTunnel tunnel, DockerContainers containers)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/containers/json", ListAsync),
        new("GET", "/containers/{id}/json", InspectAsync),
        new("POST", "/containers/create", CreateAsync),
        new("POST", "/containers/{id}/start", StartAsync),
        new("POST", "/containers/{id}/restart", StartAsync),
    ];

    private async Task ListAsync(ApiRequest request)
    {
        var list = await tunnel.AskAsync(request.Http.Request, request.Aborted) as JsonArray ?? [];
        foreach (var container in list.OfType<JsonObject>())
        {
            if (Find(container) is { } ours)
            {
                container["Ports"] = Node(json => ContainerJson.WritePorts(json, ours))["Ports"]!.DeepClone();
                Complete(container, ours);
            }
        }

        await request.WriteJsonAsync(200, json => list.WriteTo(json));
    }

    private async Task InspectAsync(ApiRequest request)
    {
        var container = await tunnel.AskAsync(request.Http.Request, request.Aborted) as JsonObject ?? [];
        if (Find(container) is { } ours)
        {
            Complete(container, ours);
            container["NetworkSettings"]!["Ports"] = Node(json => ContainerJson.WriteBindings(json, "Ports", ours.Ports, "0.0.0.0"))["Ports"]!.DeepClone();
        }

        await request.WriteJsonAsync(200, json => container.WriteTo(json));
    }

    /// <summary>A network that the engine does not know is one of the swarm's, or nobody's: that is seen when the container starts.</summary>
    private async Task CreateAsync(ApiRequest request)
    {
        var body = await request.PeekObjectAsync("CreateRequest");
        var host = body.Object("HostConfig", "HostConfig") ?? GoObject.Empty;
        var mode = host.String("NetworkMode") is { Length: > 0 } sent ? sent : "default";
        var network = body.Bool("NetworkDisabled") ? "none" : ContainerConfigJson.EffectiveMode(body, mode);
        if (containers.Networks is not null && network is not ("" or "default" or "bridge" or "host" or "none") && !network.StartsWith("container:", StringComparison.Ordinal)
            && !await tunnel.HasAsync("/networks/" + Uri.EscapeDataString(network), request.Aborted))
        {
            var ends = ContainerConfigJson.ReadEndpoints(body, host, network);
            foreach (var other in ends.Keys.Where(key => key != network))
            {
                if (await tunnel.HasAsync("/networks/" + Uri.EscapeDataString(other), request.Aborted))
                {
                    throw new ApiException(400, $"a Docker engine's container is on networks of the swarm or on the engine's own: leave out {network} or {other}");
                }
            }

            var create = JsonNode.Parse((await request.ReadJsonAsync()).Span)!.AsObject();
            containers.Prepare(create, new HostOptions { NetworkMode = network, Networks = ends, Ports = HostConfigJson.ReadPorts(host) });
            var changed = Encoding.UTF8.GetBytes(create.ToJsonString());
            request.Http.Request.Body = new MemoryStream(changed);
            request.Http.Request.ContentLength = changed.Length;
        }

        await tunnel.PassAsync(request.Http);
    }

    private Task StartAsync(ApiRequest request) => containers.StartAsync(request["id"], () => tunnel.PassAsync(request.Http), request.Aborted);

    private static JsonObject Node(Action<Utf8JsonWriter> write)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, GoJsonWriter.Options))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        return JsonNode.Parse(buffer.ToArray())!.AsObject();
    }

    private static void Complete(JsonObject container, ContainerRecord ours)
    {
        container["NetworkSettings"]!["Networks"] = Node(json => ContainerJson.WriteNetworks(json, ours))["Networks"]!.DeepClone();

        // Every container has these two; the engine shows them because they are not its own.
        var mounts = (container["Mounts"] as JsonArray ?? []).Where(mount => mount?["Destination"]?.GetValue<string>() is not ("/etc/hosts" or "/etc/resolv.conf"));
        container["Mounts"] = new JsonArray([.. mounts.Select(mount => mount!.DeepClone())]);
    }

    private ContainerRecord? Find(JsonObject container) => containers.Find(container["Id"]?.GetValue<string>() ?? "") is { Endpoints.Count: > 0 } ours ? ours : null;
}
