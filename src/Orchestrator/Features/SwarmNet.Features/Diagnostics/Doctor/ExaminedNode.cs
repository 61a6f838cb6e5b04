namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>A node, and what it has answered so far.</summary>
internal sealed class ExaminedNode(Node node, int number)
{
    public Node Node => node;

    /// <summary>Names it in its frames.</summary>
    public ushort Number => (ushort)number;

    public string Name { get; } = node.Description is { Hostname: { Length: > 0 and <= 64 } name } ? name : node.Id;

    /// <summary>Why it has not answered a question; it is asked nothing more then, and no loss counts against it or its peers. Null while it answers.</summary>
    public string? Silence { get; set; }

    public ProbeEnd? End { get; set; }

    public HostFacts? Facts { get; set; }

    public NetworkDifferences? Network { get; set; }

    /// <summary>How far its clock is ahead of this manager's, give or take half of the shortest round trip.</summary>
    public (TimeSpan Ahead, TimeSpan Uncertainty)? Clock { get; set; }
}
