namespace SwarmNet.Agent.Network;

/// <summary>Whether a node's overlay networks use the fast path.</summary>
/// <param name="IsOn">True when they do.</param>
/// <param name="Text">"on" or "off", followed by the uplink or the reason.</param>
public sealed record FastPathStatus(bool IsOn, string Text)
{
    internal static FastPathStatus Unused { get; } = new(false, "off (no overlay network is in use)");

    internal static FastPathStatus TurnedOff { get; } = new(false, "off (overlay-fast-path is false)");

    internal static FastPathStatus Unavailable(string reason) => new(false, $"off ({reason})");

    internal static FastPathStatus On(string? uplink) =>
        new(true, uplink is null ? "on (within this host only: the data path is not IPv4 over Ethernet)" : $"on ({uplink})");
}
