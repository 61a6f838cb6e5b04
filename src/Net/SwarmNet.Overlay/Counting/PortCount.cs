namespace SwarmNet.Overlay.Counting;

/// <summary>What a published port of one host has carried.</summary>
/// <param name="Connections">Flows that were sent on to a backend.</param>
/// <param name="Refused">Attempts that found no backend.</param>
/// <param name="ReceivedBytes">From clients, IP headers included.</param>
/// <param name="SentBytes">To clients, likewise.</param>
public readonly record struct PortCount(long Connections, long Refused, long ReceivedBytes, long SentBytes);
