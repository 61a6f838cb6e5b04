using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>The routes under <c>/nodes</c>.</summary>
internal sealed class NodeRoutes(RouteContext api)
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
        var view = api.Cluster().View;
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
        return request.WriteListAsync(
            nodes.OrderBy(node => node.Id, StringComparer.Ordinal), (json, node) => NodeJson.Write(json, node, api.Fields));
    }

    private Task InspectAsync(ApiRequest request)
    {
        var node = ObjectLookup.Node(api.Cluster().View, request["id"]);
        return request.WriteJsonAsync(200, json => NodeJson.Write(json, node, api.Fields));
    }

    private async Task RemoveAsync(ApiRequest request)
    {
        var access = api.Cluster();
        await access.ControlFor(request).RemoveNodeAsync(ObjectLookup.Node(access.View, request["id"]).Id, request.QueryFlag("force"), request.Aborted);
        await request.WriteEmptyAsync(200);
    }

    private async Task UpdateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("NodeSpec");
        var version = request.ObjectVersion("node");
        var access = api.Cluster();
        var spec = NodeJson.ReadSpec(body);
        await access.ControlFor(request).UpdateNodeAsync(ObjectLookup.Node(access.View, request["id"]).Id, version, spec, request.Aborted);
        await request.WriteEmptyAsync(200);
    }
}
