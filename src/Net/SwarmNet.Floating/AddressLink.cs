using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Floating.Core;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using Tmds.Linux;

namespace SwarmNet.Floating;

/// <summary>One floating address in the kernel: which link it belongs on, and its lease there.</summary>
/// <param name="address">The address.</param>
/// <param name="routes">The host's socket.</param>
/// <param name="options">The host's options.</param>
internal sealed class AddressLink(IPAddress address, Rtnetlink routes, FloatingHostOptions options)
{
    private readonly bool _isIPv6 = address.AddressFamily == AddressFamily.InterNetworkV6;
    private LinkEntry? _link;

    /// <summary>The link's index; 0 before one was found.</summary>
    public int Index => _link?.Index ?? 0;

    /// <summary>Takes up a lease that an earlier run has left. False if there is none.</summary>
    public bool TryResume() =>
        routes.GetAddresses().FirstOrDefault(IsLease) is { } lease && (_link = routes.FindLink(lease.Link)) is not null;

    /// <summary>What is wrong with the link. Unless the address is held, the routes choose the link anew.</summary>
    public (FloatingObstacle Obstacle, string Problem) Check(bool isHeld)
    {
        var route = isHeld ? null : FindRoute();
        if (route is { RouteType: RouteType.Local } && !routes.GetAddresses().Any(IsLease))
        {
            return (FloatingObstacle.InUse, "this host has it as an address of its own");
        }

        var index = route is { RouteType: RouteType.Unicast, Link: > 0 } && (route.Gateway is null || options.ClaimAsync is not null)
            ? route.Link
            : 0;

        // A link that is set down loses its routes, so the last one is asked.
        _link = (index > 0 ? index : Index) is > 0 and var known ? routes.FindLink(known) : null;
        return _link is not null && !_link.LinkFlags.HasFlag(LinkFlags.Running)
            ? (FloatingObstacle.LinkDown, $"the link {_link.Name} is down")
            : _link is null || (index == 0 && !isHeld && route?.RouteType != RouteType.Local)
                ? (FloatingObstacle.NoNetwork, "it is not a host's address in any of this host's subnets")
                : (FloatingObstacle.None, "");
    }

    /// <summary>The host's own address on the link, to which a successor can pass packets.</summary>
    public IPAddress? FindNeighbourAddress() => routes.GetAddresses(Index)
        .FirstOrDefault(own => own.Address.AddressFamily == address.AddressFamily && !IsMarked(own))?.Address;

    /// <summary>The host must never choose the address as a source. Deprecation ensures that for IPv6, and the scope for IPv4.</summary>
    public void Renew(TimeSpan lease)
    {
        var batch = new RtnetlinkBatch();
        var scope = AddressScope.Universe;
        if (!_isIPv6)
        {
            var present = routes.GetAddresses(Index).Where(entry => entry.Address.AddressFamily == address.AddressFamily).ToList();
            scope = ScopeAmong(present);

            // Replacing an address does not change its scope.
            if (present.Exists(entry => IsLease(entry) && entry.AddressScope != scope))
            {
                batch.DeleteAddress(Entry(), ignoreMissing: true);
            }
        }

        routes.Execute(batch.ReplaceAddress(Entry() with
        {
            AddressScope = scope,
            AddressFlags = AddressFlags.NoPrefixRoute | (_isIPv6 ? AddressFlags.NoDad : 0),
            LifetimeSeconds = (0, (uint)lease.TotalSeconds),
        }));
    }

    public void Drop()
    {
        if (_link is not null)
        {
            routes.Execute(new RtnetlinkBatch().DeleteAddress(Entry(), ignoreMissing: true));
        }
    }

    /// <summary>Makes the kernel forget who has the address, and ask the link.</summary>
    public void Probe()
    {
        var neighbour = new NeighbourEntry { Link = Index, Address = address, State = NeighbourState.None };
        routes.Execute(new RtnetlinkBatch().DeleteNeighbour(neighbour, ignoreMissing: true)
            .ReplaceNeighbour(neighbour with { Flags = NeighbourFlags.Use }));
    }

    /// <summary>Who has answered the last probe; null if nobody has.</summary>
    public MacAddress? FindAnswer() => routes.GetNeighbours(Index).FirstOrDefault(neighbour => neighbour.Address.Equals(address)
        && (neighbour.State & (NeighbourState.Reachable | NeighbourState.Stale | NeighbourState.Delay)) != 0)?.LinkLayerAddress;

    public unsafe void Announce()
    {
        if (_link is not { Address: { } own } || _link.LinkFlags.HasFlag(LinkFlags.NoArp))
        {
            return;
        }

        // struct sockaddr_ll of packet(7)
        var (announcement, to) = (Announcement.Of(address, own), new byte[20]);
        MemoryMarshal.Write(to, (ushort)LibC.AF_PACKET);
        BinaryPrimitives.WriteUInt16BigEndian(to.AsSpan(2), announcement.EtherType);
        MemoryMarshal.Write(to.AsSpan(4), Index);
        to[11] = MacAddress.Length;
        announcement.Destination.CopyTo(to, 12);
        var type = LibC.SOCK_DGRAM | LibC.SOCK_NONBLOCK;
        using var socket = options.Namespace?.OpenSocket(LibC.AF_PACKET, type, 0) ?? FileDescriptor.OpenSocket(LibC.AF_PACKET, type, 0);
        fixed (byte* packet = announcement.Packet, destination = to)
        {
            // A packet that a full queue refuses is lost like any other, and the announcement is repeated.
            _ = LibC.sendto(socket.Number, packet, announcement.Packet.Length, 0, (sockaddr*)destination, to.Length);
        }
    }

    /// <summary>
    /// IPv4 takes the link's first global address as the source, unless another's subnet has the gateway (<c>inet_select_addr</c>). It
    /// skips the scope "host". But that scope lists an address first, where other programs look for the host's own. So the address is
    /// global as long as it comes after an address with a subnet.
    /// </summary>
    private static AddressScope ScopeAmong(List<AddressEntry> present) =>
        present is [{ PrefixLength: < 32, AddressScope: AddressScope.Universe }, ..] ? AddressScope.Universe : AddressScope.Host;

    private static bool IsMarked(AddressEntry entry) =>
        entry.LifetimeSeconds is (0, _) && entry.PrefixLength == 8 * entry.Address.GetAddressBytes().Length;

    private bool IsLease(AddressEntry entry) => entry.Address.Equals(address) && IsMarked(entry);

    private AddressEntry Entry() => new() { Link = Index, Address = address, PrefixLength = _isIPv6 ? 128 : 32 };

    private RouteEntry? FindRoute()
    {
        try
        {
            return routes.FindRoute(address);
        }
        catch (NetlinkException e) when (e.Errno is Errno.EINVAL or Errno.EACCES)
        {
            // A blackhole or prohibit route.
            return null;
        }
    }
}
