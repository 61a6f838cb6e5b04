using System.Runtime.InteropServices;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>A key of the host's one table. A service is a header, a slot for each turn, and a member for each backend, drained or not.</summary>
/// <param name="Scope">The balancer that it belongs to.</param>
/// <param name="Vip">The virtual address.</param>
/// <param name="Slot">From 0, or <see cref="Header"/> or <see cref="Member"/>.</param>
/// <param name="Backend">Of a member; else zeros.</param>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal readonly record struct ServiceKey(ulong Scope, Address Vip, int Slot, Address Backend = default)
{
    public const int Header = -1, Member = -2;

    /// <summary>What the values of this service begin with.</summary>
    public uint Check => (uint)Scope ^ Vip.Word3;
}
