using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using static System.Text.Json.Serialization.JsonIgnoreCondition;
using static SwarmNet.EngineApi.RouteRights;

namespace SwarmNet.Features.Live;

/// <summary>What <c>swarm top</c> and the dashboard follow.</summary>
internal static class LiveCalls
{
    /// <summary>
    /// Streams nodes, services and tasks: all rows first, then changes at most twice a second, and all nodes and services every 10 s.
    /// </summary>
    public static readonly Call<None, None, Events<LiveEvent>> Watch =
        new("GET /swarmnet/live", Everybody | Quiet, RouteScope.Node, FeatureJson.Wire) { MediaType = "text/event-stream" };
}

internal sealed record LiveEvent : IStreamEvent
{
    /// <summary>These rows replace all that the viewer has.</summary>
    public bool Reset { get; set; }

    /// <summary>Why the view may be stale.</summary>
    public string Problem { get; set; } = "";

    public List<LiveNode> Nodes { get; set; } = [];

    public List<LiveService> Services { get; set; } = [];

    public List<LiveTask> Tasks { get; set; } = [];

    /// <summary>The IDs of rows that are gone.</summary>
    public List<string> Removed { get; set; } = [];

    bool IStreamEvent.IsEnd => false;
}

internal abstract record LiveRow
{
    [JsonPropertyOrder(-1)]
    public string ID { get; set; } = "";

    /// <summary>Empty, or one sentence: the first reason of <c>swarm why</c>, or a task's own error.</summary>
    public string Trouble { get; set; } = "";
}

internal sealed record LiveNode : LiveRow
{
    public string Name { get; set; } = "";

    public string Role { get; set; } = "";

    public string State { get; set; } = "";

    public string Availability { get; set; } = "";

    public string Addr { get; set; } = "";

    public long NanoCPUs { get; set; }

    public long MemoryBytes { get; set; }

    /// <summary>The floating addresses that it holds.</summary>
    public List<string> Floating { get; set; } = [];

    public bool WireGuard { get; set; }
}

internal sealed record LiveService : LiveRow
{
    public string Name { get; set; } = "";

    public string Stack { get; set; } = "";

    public string Image { get; set; } = "";

    public string Mode { get; set; } = "";

    public ulong Version { get; set; }

    public ulong Desired { get; set; }

    public ulong Running { get; set; }

    public ulong Completed { get; set; }

    public List<string> Ports { get; set; } = [];

    /// <summary>Docker's update state.</summary>
    public string Update { get; set; } = "";

    public bool CanRollBack { get; set; }

    public List<string> Volumes { get; set; } = [];

    [JsonIgnore(Condition = WhenWritingDefault)]
    public string VolumePolicy { get; set; } = "";

    /// <summary>Its network policy.</summary>
    public List<string> Rules { get; set; } = [];
}

internal sealed record LiveTask : LiveRow
{
    /// <summary>The service's ID.</summary>
    public string Service { get; set; } = "";

    /// <summary>The node's ID.</summary>
    public string Node { get; set; } = "";

    public ulong Slot { get; set; }

    public string State { get; set; } = "";

    public string Desired { get; set; } = "";

    [JsonConverter(typeof(UtcTimeConverter))]
    public DateTimeOffset Since { get; set; }
}
