namespace SwarmNet.Cluster.Tests.Remedies;

/// <summary>
/// One fault, what the product must say of it, and its remedy. A step is <c>HOST$ script</c>; the verbs of <see cref="Scene.RunAsync"/>
/// reach beyond a host. A row leaves the shared lab as it found it.
/// </summary>
/// <param name="Name">The test's name.</param>
/// <param name="Report">The public bug report that describes the fault, if there is one.</param>
internal sealed record Row(string Name, string Report = "")
{
    /// <summary>A lab of its own, for a row that cannot put the shared one back. Such a row is long.</summary>
    public Hosts? Lab { get; init; }

    public required string[] Break { get; init; }

    /// <summary>The command that must notice, on node1.</summary>
    public string Ask { get; init; } = "doctor";

    /// <summary>A part of its finding. Null for a change that must do no harm.</summary>
    public string? Says { get; init; }

    /// <summary>Parts of the other findings that are true too. Any further one blames something else.</summary>
    public string[] Also { get; init; } = [];

    /// <summary>Breaks it again before each look, because the node would soon repair it unasked.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>The printed commands to run, each as <c>source file: first words</c>. <c>RemedyCoverageTests</c> reads these.</summary>
    public string[] Runs { get; init; } = [];

    /// <summary>Where they are run.</summary>
    public string On { get; init; } = "node1";

    /// <summary>What the operator puts in place of a word of those commands.</summary>
    public (string Word, string Value)[] Fill { get; init; } = [];

    /// <summary>What the advice asks for in words. It comes before the commands.</summary>
    public string[] ByHand { get; init; } = [];

    /// <summary>Steps that must succeed in the end, beside all that the scene itself checks.</summary>
    public string[] Works { get; init; } = [];

    public string[] Restore { get; init; } = [];

    public override string ToString() => Name;
}

/// <param name="Members">How many hosts join.</param>
/// <param name="Managers">How many of them as managers.</param>
internal sealed record Hosts(int Members, int Managers = 1)
{
    /// <summary>Further hosts, which do not join.</summary>
    public int Spare { get; init; }

    public bool IsIPv6Only { get; init; }

    /// <summary>Steps before the swarm is created.</summary>
    public string[] Before { get; init; } = [];
}
