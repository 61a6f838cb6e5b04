using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Overlay.WireGuard;

/// <summary>
/// The mesh's own addresses, from the reserved range 240.0.0.0/4, which collides with no private network. 247.0.N is member N in the
/// tunnel, and 247.S.N is member N as seen through the relay in slot S.
/// </summary>
internal static class MeshAddresses
{
    private const uint Base = 247u << 24;

    public static IPNetwork All { get; } = new(Base.ToIPAddress(), 8);

    public static IPAddress Of(ushort number, int slot = 0) => (Base | ((uint)slot << 16) | number).ToIPAddress();

    public static IPNetwork RangeOf(int slot) => new(Of(0, slot), 16);

    /// <summary>The member that has this address in the tunnel; 0 for any other address.</summary>
    public static ushort NumberOf(IPAddress address) => RangeOf(0).Contains(address) ? (ushort)address.ToUInt32() : (ushort)0;

    /// <summary>The slot of the relay that an endpoint leads through; 0 for a direct endpoint.</summary>
    public static int SlotOf(IPEndPoint? endpoint) =>
        endpoint is not null && All.Contains(endpoint.Address) ? (byte)(endpoint.Address.ToUInt32() >> 16) : 0;

    /// <summary>Whether another host can have this endpoint outside the tunnel.</summary>
    public static bool IsDirect(IPEndPoint endpoint) => endpoint is { AddressFamily: AddressFamily.InterNetwork, Port: > 0 }
        && endpoint.Address.ToUInt32() >> 24 is not (0 or 127 or >= 224);
}
