namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>Something that the programs remember.</summary>
/// <param name="Owner">A socket's cookie; with affinity the client.</param>
/// <param name="Peer">The virtual address; on the way back the backend.</param>
/// <param name="Way"><see cref="Forth"/> or <see cref="Back"/>; <see cref="Direct"/> for a real client whose address is a virtual one
/// here.</param>
internal readonly record struct FlowKey(ulong Owner, Peer Peer, uint Way)
{
    public const int Back = 0, Forth = 1, Direct = 2;
}
