namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>What the programs know of a namespace, by its cookie.</summary>
/// <param name="Scope">Whose services it sees.</param>
/// <param name="HasUncovered">Set by a program: a socket was made there that no program can balance.</param>
internal readonly record struct ClientValue(ulong Scope, ulong HasUncovered);
