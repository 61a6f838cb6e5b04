namespace SwarmNet.WireGuard;

/// <summary>The host lacks something that a <see cref="PeerMesh"/> needs. The message names it.</summary>
public sealed class PeerMeshException(string message, Exception? innerException = null) : Exception(message, innerException);
