using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A tun or tap link, to be opened by <see cref="TunDevice.Open"/> or as listed.</summary>
public sealed record TunOptions
{
    /// <summary>Name, at most 15 bytes; the kernel puts the first free number for a <c>%d</c>.</summary>
    public required string Name { get; init; }

    /// <summary>Carries Ethernet frames instead of IP packets.</summary>
    public bool IsTap { get; init; }

    /// <summary>Each packet starts with a <c>struct tun_pi</c>: two bytes of flags, two of the EtherType.</summary>
    public bool HasPacketInfo { get; init; }

    /// <summary>Each packet starts with a <c>struct virtio_net_hdr</c> of 10 bytes.</summary>
    public bool HasVnetHeader { get; init; }

    /// <summary>Can be opened several times; each is a queue that gets some of the flows.</summary>
    public bool IsMultiQueue { get; init; }

    /// <summary>Stays when it is closed, until <see cref="RtnetlinkBatch.DeleteLink"/>. False leaves a link that is there as it is.</summary>
    public bool IsPersistent { get; init; }

    /// <summary>The user who may open it without CAP_NET_ADMIN, or null.</summary>
    public uint? Owner { get; init; }

    /// <summary>The group that may, or null.</summary>
    public uint? Group { get; init; }

    internal static TunOptions Parse(string name, NetlinkAttributeReader attributes)
    {
        var data = new AttributePicker(attributes);
        return new TunOptions
        {
            Name = name,
            IsTap = data.Take<byte>(IFLA_TUN_TYPE) == IFF_TAP,
            HasPacketInfo = data.TakeBool(IFLA_TUN_PI) ?? false,
            HasVnetHeader = data.TakeBool(IFLA_TUN_VNET_HDR) ?? false,
            IsMultiQueue = data.TakeBool(IFLA_TUN_MULTI_QUEUE) ?? false,
            IsPersistent = data.TakeBool(IFLA_TUN_PERSIST) ?? false,
            Owner = data.Take<uint>(IFLA_TUN_OWNER),
            Group = data.Take<uint>(IFLA_TUN_GROUP),
        };
    }
}
