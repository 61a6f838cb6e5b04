using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Engine.Ports;

/// <summary>How much of a claim is in force.</summary>
internal enum ClaimState
{
    /// <summary>It is published wherever it asks.</summary>
    Active,

    /// <summary>It is published on all addresses but those in <see cref="PublishedPort.Except"/>.</summary>
    Partial,

    /// <summary>It is not published, and waits.</summary>
    Blocked,

    /// <summary>A later task has taken the port over, which is no fault.</summary>
    Superseded,
}

/// <summary>One port that an owner wants, with its address and backends. A range is one claim per port.</summary>
internal sealed record PortClaim(PortOwner Owner, PublishedPort Port)
{
    /// <summary>Only <see cref="PortTable.Resolve"/> sets it.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public ClaimState State { get; init; }

    /// <summary>What is in the way of a partial or blocked claim, such as "already in use by nginx (process 1234)".</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public string Reason { get; init; } = "";

    [System.Text.Json.Serialization.JsonIgnore]
    public GuardedPort Key => new(Port.Protocol, Port.Port, Port.HostIp);

    [System.Text.Json.Serialization.JsonIgnore]
    public bool IsPublished => State is ClaimState.Active or ClaimState.Partial;
}
