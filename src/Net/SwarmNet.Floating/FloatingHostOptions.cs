using System.Net;
using SwarmNet.Linux;

namespace SwarmNet.Floating;

/// <summary>What a <see cref="FloatingHost"/> keeps for its life.</summary>
public sealed record FloatingHostOptions
{
    /// <summary>The default of <see cref="Port"/>.</summary>
    public const int DefaultPort = 7948;

    /// <summary>A name that no other of the hosts has.</summary>
    public required string Name { get; init; }

    /// <summary>The secret with which all the hosts authenticate their heartbeats, of at least 16 bytes.</summary>
    public required ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>The UDP port of the heartbeats, the same on all hosts.</summary>
    public int Port { get; init; } = DefaultPort;

    /// <summary>The host's network namespace; null for that of the process.</summary>
    public NetworkNamespace? Namespace { get; init; }

    /// <summary>
    /// Asks a network that ignores ARP to deliver the address to this host. It may be called again while the host holds the address,
    /// and is cancelled after 30 s. With it, the address may lie outside the host's subnets, and other users of it are not detected.
    /// </summary>
    public Func<IPAddress, CancellationToken, Task>? ClaimAsync { get; init; }
}
