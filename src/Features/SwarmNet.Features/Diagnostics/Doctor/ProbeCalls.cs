using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>A node's part in an examination of the swarm.</summary>
internal static class ProbeCalls
{
    private const string Survey = "/swarmnet/node/probes/{token}";

    /// <summary>Describes the host.</summary>
    public static readonly Call<None, FactsQuestion, HostFacts> Facts =
        new("POST /swarmnet/node/facts", Quiet, RouteScope.Node, DoctorJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };

    /// <summary>Starts to listen for the frames of a survey.</summary>
    public static readonly Call<SurveyTarget, None, ProbeEnd> Open =
        new($"POST {Survey}", Quiet, RouteScope.Node, DoctorJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };

    /// <summary>Sends frames, and tells which ports have answered.</summary>
    public static readonly Call<string, ProbeOrder, bool[]> Send =
        new($"POST {Survey}/send", Quiet, RouteScope.Node, DoctorJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };

    /// <summary>Tells what this node has heard.</summary>
    public static readonly Call<string, None, ProbeResult> Collect =
        new($"GET {Survey}", Quiet, RouteScope.Node, DoctorJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };

    /// <summary>Tells the same, and stops listening.</summary>
    public static readonly Call<string, None, ProbeResult> Close =
        new($"DELETE {Survey}", Quiet, RouteScope.Node, DoctorJson.Wire) { Reach = ReachLevel.None, IsBetweenNodes = true };
}

/// <param name="Token">16 hexadecimal digits.</param>
/// <param name="Brief">Only what decides whether there is traffic at all is tried.</param>
/// <param name="Port">The swarm's data path port.</param>
internal sealed record SurveyTarget(string Token, bool Brief = false, uint Port = 0);
