using System.Text.Json.Serialization;

namespace SwarmNet.Features.Planning;

/// <summary>What a change of a service does to its tasks, provided that those which get a node come up. Tasks are named <c>web.3</c>, or <c>web.NODE_ID</c>.</summary>
public sealed record TaskForecast
{
    /// <summary>Tasks that are added.</summary>
    public ulong Start { get; set; }

    /// <summary>Tasks that end without a successor.</summary>
    public IReadOnlyList<string> Stop { get; set; } = [];

    /// <summary>Tasks that are out of date, so that a rolling update replaces them.</summary>
    public IReadOnlyList<string> Replace { get; set; } = [];

    /// <summary>Whether the placement alone would have one of them replaced.</summary>
    [JsonIgnore]
    public bool IsMisplaced { get; set; }

    /// <summary>Tasks that are left waiting for a node or for addresses.</summary>
    public int Unplaced { get; set; }

    /// <summary>Why they wait, as <c>service ps</c> would say it; empty when none does.</summary>
    public string Reason { get; set; } = string.Empty;

    /// <summary>What else to know, in sentences. An answer has them among its step's warnings.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Warnings { get; set; } = [];
}
