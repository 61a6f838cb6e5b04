namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary>One thing that is wrong with a swarm.</summary>
/// <param name="Severity"><see cref="Error"/> or <see cref="Warning"/>.</param>
/// <param name="Check">One word for its kind.</param>
/// <param name="Node">Host name; empty when it is no single node's.</param>
/// <param name="Text">What was seen.</param>
/// <param name="Cure">What to do, with commands in backquotes.</param>
/// <param name="Peer">The other node, where there is just one.</param>
/// <param name="Repaired">Whether it was put right.</param>
internal sealed record Finding(string Severity, string Check, string Node, string Text, string Cure, string? Peer = null, bool Repaired = false)
{
    /// <summary>Something does not work now.</summary>
    public const string Error = "error";

    /// <summary>Something works badly, will stop working, or could not be looked at.</summary>
    public const string Warning = "warning";

    /// <summary>Whether <see cref="Cure"/> is nothing but a shell command that adds rules to a firewall.</summary>
    [System.Text.Json.Serialization.JsonIgnore]
    public bool IsFirewallCommand { get; init; }

    /// <summary>The commands of <see cref="Cure"/>, the least destructive first.</summary>
    public IReadOnlyList<Remedy> Remedies { get; set; } = [];
}
