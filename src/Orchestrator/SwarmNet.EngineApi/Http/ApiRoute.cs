namespace SwarmNet.EngineApi.Http;

/// <summary>One route: method, path and handler.</summary>
internal sealed record ApiRoute
{
    private readonly string[] segments;

    /// <summary>Makes a route.</summary>
    /// <param name="method">HTTP method.</param>
    /// <param name="pattern">Path; <c>{id}</c> takes one segment, <c>{name*}</c> one or more (image names have slashes).</param>
    /// <param name="handler">Answers the request.</param>
    /// <param name="rights">See <see cref="Rights"/>.</param>
    public ApiRoute(string method, string pattern, Func<ApiRequest, Task> handler, RouteRights rights = RouteRights.Admin)
    {
        Rights = rights;
        Method = method;
        Handler = handler;
        segments = pattern.Split('/', StringSplitOptions.RemoveEmptyEntries);
    }

    /// <summary>Makes the route of a declared call.</summary>
    public ApiRoute(Call call, Func<ApiRequest, Task> handler)
        : this(call.Method, call.Pattern, handler, call.Rights) => (Call, Scope) = (call, call.Scope);

    public string Method { get; }

    public string Pattern => "/" + string.Join('/', segments);

    public Func<ApiRequest, Task> Handler { get; init; }

    /// <summary>Who may use the route, unless <see cref="Access.RouteTable"/> lists it.</summary>
    public RouteRights Rights { get; }

    /// <summary>Its declaration; null for a route of Docker's.</summary>
    public Call? Call { get; }

    /// <summary>It is not served on a node whose containers are in a Docker Engine.</summary>
    public bool NeedsOwnEngine { get; init; }

    /// <summary>Who answers.</summary>
    public RouteScope Scope { get; init; }

    /// <summary>Tells who answers where the request itself says it; null where it does not. May read the body only by <see cref="ApiRequest.PeekObjectAsync"/>.</summary>
    public Func<ApiRequest, Task<RouteScope>>? Decide { get; init; }

    /// <summary>Routes about the swarm: what reads is <see cref="RouteScope.Swarm"/>, what changes is <see cref="RouteScope.Leader"/>.</summary>
    public static IEnumerable<ApiRoute> OfSwarm(IEnumerable<ApiRoute> routes, RouteScope reads = RouteScope.Swarm, RouteScope writes = RouteScope.Leader) =>
        routes.Select(route => route with { Scope = route.Method is "GET" or "HEAD" ? reads : writes });

    /// <summary>The same route, with the same rights and scope, but another handler.</summary>
    public ApiRoute WithHandler(Func<ApiRequest, Task> handler) => this with { Handler = handler };

    /// <summary>Matches the segments of a path and takes the values out of it.</summary>
    public bool TryMatch(string method, ReadOnlySpan<string> path, out Dictionary<string, string> values)
    {
        values = [];
        if (method != Method)
        {
            return false;
        }

        var at = 0;
        for (var i = 0; i < segments.Length; i++)
        {
            var segment = segments[i];
            if (segment[0] != '{')
            {
                if (at >= path.Length || path[at++] != segment)
                {
                    return false;
                }
            }
            else if (segment[^2] == '*')
            {
                var count = path.Length - at - (segments.Length - i - 1);
                if (count < 1)
                {
                    return false;
                }

                // The server decodes all of a path but its escaped slashes. Go decodes those too.
                var name = string.Join('/', path.Slice(at, count).ToArray());
                values[segment[1..^2]] = name.Replace("%2F", "/", StringComparison.OrdinalIgnoreCase);
                at += count;
            }
            else if (at < path.Length)
            {
                values[segment[1..^1]] = path[at++];
            }
            else
            {
                return false;
            }
        }

        return at == path.Length;
    }
}
