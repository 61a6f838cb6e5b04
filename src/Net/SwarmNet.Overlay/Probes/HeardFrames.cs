namespace SwarmNet.Overlay.Probes;

/// <summary>What has arrived of one sender's test frames.</summary>
/// <param name="Sender">The number that it gave itself.</param>
/// <param name="LargestBytes">Length of the largest tunnel packet, IP header included.</param>
/// <param name="HasOffloaded">Whether a frame whose checksum was left to the sender's network card came with the right one.</param>
public readonly record struct HeardFrames(ushort Sender, int LargestBytes, bool HasOffloaded);
