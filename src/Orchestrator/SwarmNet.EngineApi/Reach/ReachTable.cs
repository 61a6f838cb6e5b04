using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using SwarmNet.EngineApi.Http;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Reach;

/// <summary>All that a manager may ask of a node, and what the swarm's policy must allow for it. The manager sends nothing else, and the node takes nothing else.</summary>
/// <param name="routes">SwarmNet's own routes, which have that in their declarations.</param>
internal sealed class ReachTable(IEnumerable<ApiRoute> routes)
{
    private readonly List<ApiRoute> _declared = [.. routes.Where(route => route.Call?.Reach is not null)];

    /// <summary>What the declaration of a request demands; null if it has none, or managers may not send it.</summary>
    public ReachLevel? Declared(string method, string path)
    {
        var segments = Segments(path);
        return _declared.Find(route => route.TryMatch(method, segments, out _))?.Call!.Reach;
    }

    /// <summary>What a request of Docker's needs; null when it is not in the table.</summary>
    /// <param name="method">HTTP method.</param>
    /// <param name="path">Segments, without the version.</param>
    public static ReachLevel? Needs(string method, string[] path) => !path.All(IsPlain) ? null : (method, path) switch
    {
        ("GET" or "HEAD", ["_ping" or "version"]) => ReachLevel.None,
        ("GET", ["info" or "volumes"] or ["volumes", _] or ["system", "df"] or ["images", .., "json" or "history"]) => ReachLevel.Read,
        ("GET", ["containers", "json"] or ["containers", _, "json" or "logs" or "stats" or "top" or "changes"] or ["exec", _, "json"]) => ReachLevel.Read,
        ("POST", ["containers", _, "wait"]) => ReachLevel.Read,

        // Reading files is no mere reading: a task's secrets are among them.
        ("GET" or "HEAD" or "PUT", ["containers", _, "archive"]) or ("GET", ["containers", _, "export"]) => ReachLevel.All,
        ("POST", ["containers", _, "exec" or "attach" or "resize" or "kill" or "stop"] or ["exec", _, "start" or "resize"]) => ReachLevel.All,
        ("GET", ["images", _, "get"]) => ReachLevel.All,
        ("DELETE", ["containers" or "volumes", _] or ["images", _, ..]) => ReachLevel.All,
        _ => null,
    };

    /// <summary>As <see cref="Needs"/>, or what is <paramref name="declared"/>. Throws the 403 for what has neither.</summary>
    public static ReachLevel Demand(string method, string path, ReachLevel? declared) =>
        (declared is not null && Segments(path).All(IsPlain) ? declared : Needs(method, Segments(path)))
        ?? throw new ApiException(403, $"{method} {path} is not passed from a manager to a node: use that node's own socket");

    /// <summary>A path's segments, without the version.</summary>
    public static string[] Segments(string path)
    {
        var segments = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return segments is [var first, ..] && ApiVersion.TryParseSegment(first, out _) ? segments[1..] : segments;
    }

    /// <summary>Makes a listener the one where tunnels end.</summary>
    public static void Use(ListenOptions listen) => listen.Use(next => connection =>
    {
        connection.Features.Set(new Tunnelled());
        return next(connection);
    });

    /// <summary>Whether a request has come from a manager, by a tunnel.</summary>
    public static bool IsTunnelled(HttpContext http) => http.Features.Get<Tunnelled>() is not null;

    // Nothing that a server further on could decode into another path.
    private static bool IsPlain(string segment) => segment is not ("." or "..") && segment.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or ':' or '@');

    private sealed class Tunnelled;
}
