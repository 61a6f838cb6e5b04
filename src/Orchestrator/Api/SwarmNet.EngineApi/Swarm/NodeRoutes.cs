using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>The routes under <c>/nodes</c>.</summary>
internal sealed class NodeRoutes(Func<ClusterAccess> cluster, AskNode ask)
{
    public IEnumerable<ApiRoute> All =>
    [
        new("GET", "/nodes", ListAsync),
        new("GET", "/nodes/{id}", InspectAsync),
        new("DELETE", "/nodes/{id}", RemoveAsync),
        new("POST", "/nodes/{id}/update", UpdateAsync),
    ];

    private Task ListAsync(ApiRequest request)
    {
        var view = cluster().View;
        var filters = request.Filters().Allow("id", "name", "label", "node.label", "role", "membership");
        var isRole = filters.AnyOf("role", Words.ParseRole);
        var isMembership = filters.AnyOf("membership", Words.Memberships.Parse);
        var nodes = ListCandidates.Of(view.Nodes, filters).Where(node =>
            filters.IsPrefix("id", node.Id)
            && filters.IsPrefix("name", node.Description?.Hostname ?? "")
            && filters.Labels("label", node.Description?.Engine?.Labels ?? [])
            && filters.Labels("node.label", node.Spec?.Annotations?.Labels ?? [])
            && isRole(node.Spec?.DesiredRole ?? NodeRole.Worker)
            && isMembership(node.Spec?.Membership ?? NodeMembership.Accepted));
        return request.WriteListAsync(nodes.OrderBy(node => node.Id, StringComparer.Ordinal), NodeJson.Write);
    }

    private async Task InspectAsync(ApiRequest request)
    {
        var node = ObjectLookup.Node(cluster().View, request["id"]);
        if (node.Wireguard is null)
        {
            await request.WriteJsonAsync(200, json => NodeJson.Write(json, node));
            return;
        }

        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            NodeJson.Write(writer, node);
        }

        var answer = JsonNode.Parse(buffer.WrittenSpan)!;
        answer["WireGuard"] = await NodeWireGuardJson.ReadAsync(node, ask, request.Aborted);
        await request.WriteJsonAsync(200, json => answer.WriteTo(json));
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        var access = cluster();
        await access.ControlFor(request).RemoveNodeAsync(ObjectLookup.Node(access.View, request["id"]).Id, request.QueryFlag("force"), request.Aborted);
        await request.WriteEmptyAsync(200);
    }

    private async Task UpdateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("NodeSpec");
        var version = request.ObjectVersion("node");
        var access = cluster();
        var spec = NodeJson.ReadSpec(body);
        await access.ControlFor(request).UpdateNodeAsync(ObjectLookup.Node(access.View, request["id"]).Id, version, spec, request.Aborted);
        await request.WriteEmptyAsync(200);
    }
}
