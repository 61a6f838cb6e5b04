namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>A node, and what it has answered so far.</summary>
internal sealed class ExaminedNode(Node node, int number)
{
    /// <summary>The <see cref="Silence"/> of all other nodes while there is no leader, which the quorum finding reports.</summary>
    public const string NoLeader = "other nodes are reached through the leader";

    public Node Node => node;

    /// <summary>Names it in its frames.</summary>
    public ushort Number => (ushort)number;

    public string Name { get; } = node.Description is { Hostname: { Length: > 0 and <= 64 } name } ? name : node.Id;

    /// <summary>Why it has not answered a question; it is asked nothing more then, and no loss counts against it or its peers. Null while it answers.</summary>
    public string? Silence { get; set; }

    /// <summary>A manager that the leader has lost and that does not answer either. The quorum finding alone reports that.</summary>
    public bool IsDeadManager { get; set; }

    /// <summary>Why its certificate keeps it from connecting. The certificate finding alone reports that.</summary>
    public (string Text, string Remedy)? CertificateFault { get; set; }

    public ProbeEnd? End { get; set; }

    public HostFacts? Facts { get; set; }

    public NetworkExamination? Network { get; set; }

    /// <summary>How far its clock is ahead of this manager's, give or take half of the shortest round trip.</summary>
    public (TimeSpan Ahead, TimeSpan Uncertainty)? Clock { get; set; }
}
