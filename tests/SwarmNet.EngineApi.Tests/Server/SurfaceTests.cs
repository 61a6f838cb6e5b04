using System.Text.RegularExpressions;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>No route of a release goes away, and none is forgotten by the test of power cuts.</summary>
public sealed class SurfaceTests
{
    [Test]
    public async Task Routes_are_kept() => RecordedSurface.AssertKept("routes", await RoutesAsync());

    [Test]
    public async Task Each_route_that_can_change_something_has_a_power_cut_or_a_reason()
    {
        var folder = Path.Combine(RecordedSurface.Repository, "tests", "SwarmNet.Cluster.Tests", "PowerCuts");
        var (cut, exempt) = (Changing(File.ReadLines($"{folder}/requests.txt")), Changing(File.ReadLines($"{folder}/exempt.txt")));
        var served = Changing(await RoutesAsync());

        Assert.That(served.Except(cut).Except(exempt), Is.Empty, $"add it to requests.txt or exempt.txt in {folder}");
        Assert.That(cut.Union(exempt).Except(served), Is.Empty, "these are no routes");
        Assert.That(cut.Intersect(exempt), Is.Empty);

        static List<string> Changing(IEnumerable<string> lines) =>
        [
            .. lines.Select(line => Regex.Match(line, @"^(?:\* )?((?!GET|HEAD|OPTIONS)[A-Z]+ /[^ ?]*)")).Where(match => match.Success)
                .Select(match => Regex.Replace(match.Groups[1].Value, @"\{[^}]*\}", "{}")),
        ];
    }

    private static async Task<List<string>> RoutesAsync()
    {
        EngineApiOptions options = null!;
        await using var engine = await TestEngine.StartRecordedAsync(given => options = given);
        var routes = ServedRoutes.All(options, () => ClusterAccess.Of(engine.Node), null)
            .Concat(new AuditRoutes(null!, () => null, null!, options).All);

        // Clients do not see the names of path parameters.
        return [.. routes.Select(route => $"{route.Method} {Regex.Replace(route.Pattern, @"\{\w+", "{")}")];
    }
}
