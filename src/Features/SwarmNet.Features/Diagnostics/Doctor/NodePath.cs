using SwarmNet.Overlay.Probes;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>The way from one node to another, and what has got through. The way back is another one.</summary>
internal sealed class NodePath(ExaminedNode from, ExaminedNode to)
{
    public ExaminedNode From => from;

    public ExaminedNode To => to;

    /// <summary>Whether both have a tunnel and still answer.</summary>
    public bool HasFrames => from is { Silence: null, End.InnerPort: > 0 } && to is { Silence: null, End.InnerPort: > 0 };

    /// <summary>The largest tunnel packet that the sender's networks make.</summary>
    public int FullBytes { get; init; }

    public HeardFrames Heard { get; set; }

    /// <summary>The ports that are tried.</summary>
    public Dictionary<PortKind, PortTarget> Ports { get; } = [];

    /// <summary>Those that have answered.</summary>
    public HashSet<PortKind> Open { get; } = [];

    public bool LacksFrames => HasFrames && (!Heard.HasOffloaded || Heard.LargestBytes < FullBytes);

    public List<PortKind> Closed => [.. Ports.Keys.Where(kind => IsTried(kind) && !Open.Contains(kind))];

    /// <summary>The port of a manager that does not answer is of interest all the more.</summary>
    public bool IsTried(PortKind kind) => Ports.ContainsKey(kind) && from.Silence is null && (to.Silence is null || kind == PortKind.Manager);
}

internal enum PortKind
{
    Manager,
    GossipTcp,
    GossipUdp,
}
