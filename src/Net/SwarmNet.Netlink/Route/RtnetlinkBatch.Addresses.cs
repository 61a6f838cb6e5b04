using SwarmNet.Linux;
using static SwarmNet.Netlink.Route.AddressEncoding;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

// Addresses.
public sealed partial class RtnetlinkBatch
{
    /// <summary>Adds an address. EEXIST when the link has it.</summary>
    public RtnetlinkBatch AddAddress(AddressEntry address)
    {
        WriteAddress(RTM_NEWADDR, NetlinkFlags.Create | NetlinkFlags.Exclusive, "add address", address, Errno.None);
        return this;
    }

    /// <summary>Adds an address to a link, or leaves it when it is there.</summary>
    public RtnetlinkBatch EnsureAddress(AddressEntry address)
    {
        WriteAddress(RTM_NEWADDR, NetlinkFlags.Create | NetlinkFlags.Exclusive, "add address", address, Errno.EEXIST);
        return this;
    }

    /// <summary>Adds an address, or gives the one that the link has these lifetimes.</summary>
    public RtnetlinkBatch ReplaceAddress(AddressEntry address)
    {
        WriteAddress(RTM_NEWADDR, NetlinkFlags.Create | NetlinkFlags.Replace, "replace address", address, Errno.None);
        return this;
    }

    /// <summary>Removes an address.</summary>
    public RtnetlinkBatch DeleteAddress(AddressEntry address, bool ignoreMissing = false)
    {
        WriteAddress(RTM_DELADDR, NetlinkFlags.None, "delete address", address, ignoreMissing ? Errno.EADDRNOTAVAIL : Errno.None);
        return this;
    }

    private void WriteAddress(ushort type, NetlinkFlags flags, string operation, AddressEntry address, Errno tolerated)
    {
        if (FamilyOf(address.Address) == AF_INET6 ? address is not { Broadcast: null, Label: null } : !IsOf(AF_INET, address.Broadcast))
        {
            throw new ArgumentException($"Label and broadcast address are of IPv4 alone: those of {address.Address} cannot be set.", nameof(address));
        }

        Begin(type, flags, operation, null, tolerated);
        Append(new ifaddrmsg
        {
            ifa_family = FamilyOf(address.Address),
            ifa_prefixlen = (byte)address.PrefixLength,
            ifa_flags = (byte)address.Flags,
            ifa_scope = address.Scope,
            ifa_index = (uint)address.Link,
        });
        this.PutAddress(IFA_LOCAL, address.Address);
        this.PutAddress(IFA_ADDRESS, address.Peer ?? address.Address);
        if (address.Flags > byte.MaxValue)
        {
            Put(IFA_FLAGS, address.Flags);
        }

        this.PutOptional(IFA_BROADCAST, address.Broadcast);
        this.PutOptional(IFA_LABEL, address.Label);
        if (address.LifetimeSeconds is var (preferred, valid))
        {
            this.PutValue(IFA_CACHEINFO, new ifa_cacheinfo { ifa_prefered = preferred, ifa_valid = valid });
        }

        this.PutRaw(address.Other);
        EndMessage();
    }
}
