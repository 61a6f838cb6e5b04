using SwarmNet.EngineApi.Http;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.EngineApi.Access;

/// <summary>Who may use which route. What is not here takes an admin, and is written to the audit log.</summary>
/// <param name="routes">The routes that are served. SwarmNet's own have their rights in their declarations.</param>
internal sealed class RouteTable(IEnumerable<ApiRoute> routes)
{
    /// <summary>Entries are <c>METHOD pattern</c>; the first that matches counts.</summary>
    public IReadOnlyList<(ApiRoute Route, RouteRights Rights)> Entries { get; } =
    [
        .. For(
            Everybody | Quiet | AtAnyNode,
            "HEAD /_ping", "GET /_ping", "GET /version", "GET /info", "GET /events", "GET /system/df",
            "GET /containers/json", "GET /containers/{id}/json", "GET /containers/{id}/stats",
            "GET /images/json", "GET /images/{name*}/json", "GET /images/{name*}/history",
            "GET /volumes", "GET /volumes/{name}", "GET /volumes/{name*}", "GET /networks", "GET /networks/{id}"),
        .. For(
            Everybody | Quiet,
            "GET /swarm", "GET /nodes", "GET /nodes/{id}", "GET /services", "GET /services/{id}", "GET /tasks", "GET /tasks/{id}",
            "GET /secrets", "GET /secrets/{id}", "GET /configs", "GET /configs/{id}"),
        .. For(Everybody, "GET /services/{id}/logs", "GET /tasks/{id}/logs"),
        .. For(Everybody | AtAnyNode, "GET /containers/{id}/logs"),

        // The leader judges what these would store: their handlers must write by ClusterAccess.ControlFor.
        .. For(Deploy | Operate, "POST /services/{id}/update"),
        .. For(
            Deploy,
            "POST /services/create", "DELETE /services/{id}", "POST /networks/create", "DELETE /networks/{id}",
            "POST /secrets/create", "POST /secrets/{id}/update", "DELETE /secrets/{id}", "POST /configs/create", "POST /configs/{id}/update", "DELETE /configs/{id}"),
        .. For(Operate, "POST /nodes/{id}/update"),

        .. For(Deploy | Quiet, "GET /distribution/{name*}/json", "POST /auth"),
        .. For(
            Operate | IntoTask,
            "POST /containers/{id}/exec", "POST /exec/{id}/start", "POST /containers/{id}/attach", "GET /containers/{id}/attach/ws",
            "HEAD /containers/{id}/archive", "GET /containers/{id}/archive", "PUT /containers/{id}/archive", "GET /containers/{id}/export",
            "GET /containers/{id}/changes", "GET /containers/{id}/top", "POST /containers/{id}/stop", "POST /containers/{id}/kill"),
        .. For(Operate | IntoTask | Quiet, "POST /containers/{id}/resize", "POST /containers/{id}/wait", "POST /exec/{id}/resize"),
        .. For(Operate | Quiet, "GET /exec/{id}/json"),

        .. For(Admin | Quiet, "GET /plugins", "GET /images/search"),
        .. For(Admin | Quiet, "GET /plugins/{name*}/json"),
        .. For(Admin | Quiet, "OPTIONS /", "OPTIONS /{path*}"),
        .. routes.Where(route => route.Rights != Admin).Select(route => (route, route.Rights)),
    ];

    /// <summary>Of a path without its version.</summary>
    public RouteRights RightsOf(string method, string[] path)
    {
        var local = AtNode(path);
        var rights = Entries.FirstOrDefault(entry => entry.Route.TryMatch(method, local, out _)).Rights;
        return local.Length == path.Length || rights.HasFlag(AtAnyNode) ? rights : rights & Quiet;
    }

    /// <summary>The path that the node sees which answers in the end.</summary>
    public static string[] AtNode(string[] path)
    {
        while (ClusterCalls.FindRelay(path) is var (_, rest))
        {
            path = WithoutVersion(rest);
        }

        return path;
    }

    public static string[] WithoutVersion(string[] path) => path is [var first, .. var rest] && ApiVersion.TryParseSegment(first, out _) ? rest : path;

    // Routes, so that a path is matched here as the router matches it.
    private static IEnumerable<(ApiRoute, RouteRights)> For(RouteRights rights, params string[] entries) =>
        entries.Select(entry => entry.Split(' ')).Select(entry => (new ApiRoute(entry[0], entry[1], static _ => Task.CompletedTask), rights));
}
