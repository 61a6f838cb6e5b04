namespace SwarmNet.Features.Deployments;

/// <summary>A complete copy on a node, which waits for its name.</summary>
/// <param name="Name">The volume.</param>
/// <param name="NodeID">The node.</param>
/// <param name="ID">The copy's ID there.</param>
/// <param name="Replaced">Null until it has its name. Then the new name of the earlier volume, or empty if there was none.</param>
internal sealed record StagedVolume(string Name, string NodeID, string ID, string? Replaced = null);

internal enum RestoreState
{
    /// <summary>The leader is replacing the volumes and objects.</summary>
    Replacing,

    /// <summary>That keeps failing. The leader goes on trying, and another restore may take over.</summary>
    Stuck,

    /// <summary>All is replaced, and the paused services are being started.</summary>
    Starting,

    Done,

    /// <summary>The stack was removed, or an earlier release has let its services start.</summary>
    Abandoned,
}

/// <summary>How far the leader has got with a stack's latest restore.</summary>
internal sealed record RestoreStatus
{
    /// <summary>That of its pause.</summary>
    public string ID { get; set; } = "";

    public RestoreState State { get; set; }

    /// <summary>Why the last attempt has failed.</summary>
    public string Failure { get; set; } = "";

    public List<StagedVolume> Volumes { get; set; } = [];

    /// <summary>Set in the answer to <c>find-restore</c> while no service may start without the user's choice.</summary>
    public MixedVolumes? MixedVolumes { get; set; }

    /// <summary>The number of its deployment.</summary>
    public ulong Number { get; set; }

    /// <summary>The services that it has created or started, as in the answer to a deployment.</summary>
    public List<Deployments.ServiceStep> Steps { get; set; } = [];
}
