using System.Runtime.InteropServices;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features;
using SwarmNet.Features.Planning;

namespace SwarmNet.Cli.Commands.Plans;

/// <summary>What the leader would do for some changes.</summary>
/// <param name="Raw">Its answer as it came, to be printed or saved.</param>
internal sealed record LeaderPlan(Json Raw)
{
    public List<PlanStep> Steps { get; } =
        Raw.Exists ? EngineCalls.Read<PlanAnswer>(PlanCalls.Plan, JsonMarshal.GetRawUtf8Value(Raw.Element)).Steps : [];

    public static LeaderPlan Ask(EngineClient client, PlanRequest request)
    {
        try
        {
            return new(client.Post(PlanCalls.Plan.Pattern, FeatureJson.Wire.ToNode(request)));
        }
        catch (EngineException error) when (error.Status == 404)
        {
            throw new CliException("this engine cannot plan changes: that takes a SwarmNet manager");
        }
    }
}
