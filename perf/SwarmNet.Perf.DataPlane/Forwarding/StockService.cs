using SwarmNet.Linux;

namespace SwarmNet.Perf.DataPlane.Forwarding;

/// <summary>A published service in a <see cref="StockSwarm"/> with its only task on the second host, and a client on the first.</summary>
/// <param name="Client">The client's namespace.</param>
/// <param name="Server">The task's namespace.</param>
/// <param name="Address">The task's address on the plain network.</param>
/// <param name="VirtualAddress">The service's VIP on the plain network.</param>
/// <param name="EncryptedAddress">The task's address on the encrypted network.</param>
internal sealed record StockService(
    NetworkNamespace Client, NetworkNamespace Server, string Address, string VirtualAddress, string EncryptedAddress);
