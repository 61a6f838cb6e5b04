using System.Text.RegularExpressions;
using SwarmNet.EngineApi.Audit;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>No route of a release goes away.</summary>
public sealed class SurfaceTests
{
    [Test]
    public async Task Routes_are_kept()
    {
        EngineApiOptions options = null!;
        await using var engine = await TestEngine.StartRecordedAsync(given => options = given);
        var routes = EngineApiServer.Routes(options, () => ClusterAccess.Of(engine.Node), null)
            .Concat(new AuditRoutes(null!, () => null, null!, options).All);

        // Clients do not see the names of path parameters.
        RecordedSurface.AssertKept("routes", routes.Select(route => $"{route.Method} {Regex.Replace(route.Pattern, @"\{\w+", "{")}"));
    }
}
