using System.Text.RegularExpressions;
using SwarmNet.DockerEngine;
using SwarmNet.EngineApi.Access;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Passing;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>
/// <c>tests/Surface/requests.txt</c> has a request for each route, and one for each pair of routes that can match the same path. It records
/// which route answers, who may ask, and on which node. A second answer is that of a node whose containers are in a Docker Engine.
/// </summary>
public sealed class RouteOrderTests
{
    private const string Any = "x";
    private const int MaxSegments = 7;

    [Test]
    public async Task Each_request_keeps_its_route_its_rights_and_its_scope()
    {
        EngineApiOptions options = null!;
        await using var engine = await TestEngine.StartRecordedAsync(given => options = given);
        var containers = (DockerContainers)System.Runtime.CompilerServices.RuntimeHelpers.GetUninitializedObject(typeof(DockerContainers));
        var docker = new OtherEngine("/nonexistent/docker.sock", "28.0.0", "1.48") { Containers = containers };
        using var tunnel = new EngineTunnel(docker, ApiVersion.Max);
        var own = RoutesOf(options, null);
        var passed = RoutesOf(options with { OtherEngine = docker }, tunnel);
        var (ownRights, passedRights) = (new RouteTable(own), new RouteTable(passed));

        RecordedSurface.AssertKept("requests",
            from request in Requests([.. own, .. passed]).Distinct()
            let answers = new[] { Answer(own, ownRights, request), Answer(passed, passedRights, request) }
            select $"{request} -> {string.Join(" | ", answers.Distinct())}");

        List<ApiRoute> RoutesOf(EngineApiOptions given, EngineTunnel? other) =>
        [
            .. ServedRoutes.All(given, () => ClusterAccess.Of(engine.Node), other),
            .. new AuditRoutes(null!, () => null, null!, given).All,
        ];
    }

    private static string Answer(List<ApiRoute> routes, RouteTable table, string request)
    {
        var (method, path) = (request.Split(' ')[0], request.Split(' ')[1].Split('/', StringSplitOptions.RemoveEmptyEntries));
        var rights = table.RightsOf(method, path).ToString().Replace(", ", "+", StringComparison.Ordinal);
        return routes.Find(route => route.TryMatch(method, path, out _)) is { } found
            ? $"{Regex.Replace(found.Pattern, @"\{\w+", "{")} {rights} {(found.Decide is null ? found.Scope : "ByRequest")}"
            : $"none {rights}";
    }

    /// <summary>A route paired with itself gives its own shortest path.</summary>
    private static IEnumerable<string> Requests(List<ApiRoute> routes) =>
        from sameMethod in routes.GroupBy(route => route.Method)
        let shapes = sameMethod.Select(route => Shapes(route.Pattern).ToList()).ToList()
        from first in shapes
        from second in shapes
        from path in first.SelectMany(one => second.Select(other => CommonPath(one, other))).OfType<string>().Take(1)
        select $"{sameMethod.Key} {path}";

    /// <summary>The segments of a pattern for each length that it can match, the shortest first.</summary>
    private static IEnumerable<string[]> Shapes(string pattern)
    {
        var segments = pattern.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var lengths = pattern.Contains('*', StringComparison.Ordinal) ? MaxSegments - segments.Length + 1 : 1;
        return Enumerable.Range(1, lengths).Select(count => segments
            .SelectMany(segment => Enumerable.Repeat(segment[0] == '{' ? Any : segment, segment.Contains('*') ? count : 1)).ToArray());
    }

    private static string? CommonPath(string[] first, string[] second) =>
        first.Length == second.Length && first.Zip(second).All(pair => pair.First == pair.Second || pair.First == Any || pair.Second == Any)
            ? "/" + string.Join('/', first.Zip(second, (one, other) => one == Any ? other : one))
            : null;
}
