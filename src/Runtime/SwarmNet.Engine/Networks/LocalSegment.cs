using System.Buffers.Binary;
using System.Net;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Names;
using SwarmNet.Linux;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay;
using SwarmNet.Overlay.Gateway;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Engine.Networks;

/// <summary>A network that people made, while somebody is on it: addresses, names and interfaces.</summary>
internal abstract class LocalSegment : IDisposable
{
    private readonly AddressPool _addresses;

    /// <summary>What is given out of them.</summary>
    private readonly AddressPool _range;

    /// <summary>Nobody is on it yet.</summary>
    /// <param name="network">The network, with a subnet and a gateway.</param>
    /// <param name="last">Addresses are given out from behind this one; null = from the first.</param>
    protected LocalSegment(LocalNetwork network, IPAddress? last = null)
    {
        (Network, Subnet) = (network, LocalNetworkStore.ParseSubnet(network.Subnet));
        _addresses = new AddressPool(Subnet);
        _range = new AddressPool(network.IPRange.Length > 0 ? LocalNetworkStore.ParseSubnet(network.IPRange) : Subnet, last is null ? 0 : NumberOf(last));
        foreach (var taken in network.AuxiliaryAddresses.Values.Prepend(network.Gateway).Select(IPAddress.Parse))
        {
            _addresses.Reserve(taken);
        }
    }

    public LocalNetwork Network { get; }

    public IPv4Prefix Subnet { get; }

    /// <summary>Null on a network without IPv6.</summary>
    public IPNetwork? IPv6Subnet => Network.IPv6Subnet.Length > 0 ? IPNetwork.Parse(Network.IPv6Subnet) : null;

    /// <summary>Who is on it, by the id of the container or task.</summary>
    public Dictionary<string, SegmentMember> Members { get; } = new(StringComparer.Ordinal);

    /// <summary>Gives a container an interface on it.</summary>
    /// <param name="owner">The container, or task.</param>
    /// <param name="target">Its namespace, which stays open while it is on the network.</param>
    /// <param name="interfaceName">Name of the interface there.</param>
    /// <param name="names">Its names on this network.</param>
    /// <param name="request">Its addresses, where it wants certain ones.</param>
    /// <param name="before">The address that it has from an earlier process, in CIDR notation, or had last; may be empty.</param>
    /// <exception cref="ContainerException">The address is taken, or none of this network.</exception>
    public SegmentMember Join(string owner, NetworkNamespace target, string interfaceName, IReadOnlyList<string> names, EndpointRequest request, string before)
    {
        IPAddress address;
        var wanted = request.IPv4Address;
        if (wanted.Length > 0)
        {
            address = IPAddress.TryParse(wanted, out var given) && given.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork && Subnet.Contains(given) ? given
                : throw new ContainerException($"invalid config for network {Network.Name}: no configured subnet contains IP address {wanted}");
            if (!_addresses.Reserve(address))
            {
                throw new ContainerException("Address already in use", ContainerError.Conflict);
            }
        }
        else
        {
            address = IPAddress.TryParse(before.Split('/')[0], out var earlier) && _addresses.Reserve(earlier) ? earlier : Allocate();
        }

        try
        {
            var mac = MacAddress.TryParse(request.MacAddress, out var given) ? given : OverlayNetwork.MacOf(address);
            var member = new SegmentMember(target, interfaceName, address, IPv6Of(address, request.IPv6Address), mac, names);
            member = member with { Mac = Attach(member) };
            Members.Add(owner, member);
            return member;
        }
        catch
        {
            _addresses.Release(address);
            _range.Release(address);
            throw;
        }
    }

    /// <summary>Takes a container off; false when it was not on it.</summary>
    public bool Leave(string owner)
    {
        if (Forget(owner) is not { } member)
        {
            return false;
        }

        Detach(member);
        return true;
    }

    /// <summary>As <see cref="Leave"/>, but its interface stays; null when it was not on it.</summary>
    public SegmentMember? Forget(string owner)
    {
        if (Members.Remove(owner, out var member))
        {
            _addresses.Release(member.Address);
            _range.Release(member.Address);
        }

        return member;
    }

    /// <summary>An IPv4 address as a number, by which they are in order.</summary>
    public static uint NumberOf(IPAddress address) => BinaryPrimitives.ReadUInt32BigEndian(address.GetAddressBytes());

    /// <summary>For the resolver of a member, which brings its own names to the others.</summary>
    public NetworkView ViewOf(string owner) => new()
    {
        Id = Network.Id,
        Name = Network.Name,
        Member = Members.TryGetValue(owner, out var member) ? NameEntry.Of(member.Names, [member.Address, member.Address6]) : Google.Protobuf.ByteString.Empty,
    };

    /// <summary>Removes what it has on the host; nobody is on it any more.</summary>
    public abstract void Delete();

    /// <summary>Lets go of it and removes nothing.</summary>
    public abstract void Dispose();

    /// <summary>Makes a member's interface, or takes up the one that an earlier process made; its MAC address.</summary>
    protected abstract MacAddress Attach(SegmentMember member);

    protected abstract void Detach(SegmentMember member);

    /// <summary>The wanted one, or the range's with the IPv4 address at its end, which nobody else has; null on a network without IPv6.</summary>
    private IPAddress? IPv6Of(IPAddress address, string wanted)
    {
        if (IPv6Subnet is not { } subnet)
        {
            return wanted.Length == 0 ? null : throw new ContainerException($"invalid config for network {Network.Name}: no configured subnet contains IP address {wanted}");
        }

        IPAddress? given = null;
        if (wanted.Length > 0 && !(IPAddress.TryParse(wanted, out given) && subnet.Contains(given)))
        {
            throw new ContainerException($"invalid config for network {Network.Name}: no configured subnet contains IP address {wanted}");
        }

        if (given is null)
        {
            var bytes = (Network.IPv6Range.Length > 0 ? IPNetwork.Parse(Network.IPv6Range) : subnet).BaseAddress.GetAddressBytes();
            address.GetAddressBytes().CopyTo(bytes, 12);
            given = new IPAddress(bytes);
        }

        return given.Equals(IPAddress.TryParse(Network.IPv6Gateway, out var gateway) ? gateway : null) || Members.Values.Any(member => given.Equals(member.Address6))
            ? throw new ContainerException("Address already in use", ContainerError.Conflict) : given;
    }

    private IPAddress Allocate()
    {
        while (true)
        {
            // One that somebody asked for is passed over.
            var address = _range.Allocate();
            if (_addresses.Reserve(address))
            {
                return address;
            }
        }
    }
}

/// <summary>A container's or task's place on a network.</summary>
internal sealed record SegmentMember(NetworkNamespace Namespace, string InterfaceName, IPAddress Address, IPAddress? Address6, MacAddress Mac, IReadOnlyList<string> Names);
