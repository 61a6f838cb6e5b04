using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using SwarmNet.Features.WireGuard;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>Examinations of the swarm, which the manager that is asked leads itself, and of one node's network.</summary>
internal static class DoctorCalls
{
    /// <summary>Examines the swarm. Outside a swarm, it examines the host alone.</summary>
    public static readonly Call<None, None, DoctorReport> Examine =
        new("GET /swarmnet/doctor", Operate | Quiet, RouteScope.Node, FeatureJson.Wire);

    /// <summary>Examines the swarm, and repairs what it can.</summary>
    public static readonly Call<None, None, DoctorReport> Repair = new("POST /swarmnet/doctor", Operate, RouteScope.Node, FeatureJson.Wire);

    /// <summary>Compares this node's network as it should be with what its kernel has.</summary>
    public static readonly Call<None, None, NetworkExamination> ExamineNetwork =
        new("GET /swarmnet/network/doctor", Operate | AtAnyNode | Quiet, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.None };

    /// <summary>Compares them, and repairs what differs.</summary>
    public static readonly Call<None, None, NetworkExamination> RepairNetwork =
        new("POST /swarmnet/network/doctor", Operate | AtAnyNode, RouteScope.Node, FeatureJson.Wire) { Reach = ReachLevel.None };
}

internal sealed record DoctorReport
{
    /// <summary>How many nodes answered.</summary>
    public int Nodes { get; set; }

    /// <summary>Between how many pairs of them frames were sent.</summary>
    public int Pairs { get; set; }

    public List<Finding> Findings { get; set; } = [];

    /// <summary>How many of the nodes use the fast path.</summary>
    public int FastPathNodes { get; set; }

    /// <summary>Each node's paths to the others; absent without WireGuard.</summary>
    public List<NodeWireGuardPaths>? WireGuard { get; set; }

    /// <summary>On how many nodes each probe from a task's sandbox was made; absent outside a swarm.</summary>
    public List<ProbeCount>? Probes { get; set; }

    /// <summary>True when the host is in no swarm and was examined alone; otherwise absent.</summary>
    public bool? HostOnly { get; set; }
}

internal sealed record ProbeCount(string Name, int Nodes);

internal sealed record NodeWireGuardPaths(string Node, List<WireGuardPath> Paths);

internal sealed record NetworkExamination
{
    public string NodeID { get; set; } = "";

    public string Hostname { get; set; } = "";

    public int Sandboxes { get; set; }

    public List<ExaminedNetwork> Networks { get; set; } = [];

    [JsonRequired]
    public List<NetworkDifference> Findings { get; set; } = [];
}

internal sealed record ExaminedNetwork(string Name = "", int LocalEndpoints = 0, int RemoteEndpoints = 0);

internal sealed record NetworkDifference(string Scope, string Object, string Difference, bool Repaired);
