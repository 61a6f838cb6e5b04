using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Plans;

/// <summary>Asks the swarm what changes would do.</summary>
internal static class PlanCall
{
    public static Json Send(EngineClient client, JsonObject request)
    {
        try
        {
            return client.Post("/swarm/plan", request);
        }
        catch (EngineException error) when (error.Status == 404)
        {
            throw new CliException("this engine cannot plan changes: that takes a SwarmNet manager");
        }
    }
}
