using System.Diagnostics.CodeAnalysis;
using System.Net;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>An address of a link, to be set or as listed.</summary>
public sealed record AddressEntry
{
    private readonly Observed<string?> _label;

    /// <summary>Interface index.</summary>
    public required int Link { get; init; }

    /// <summary>The address (IFA_LOCAL).</summary>
    public required IPAddress Address { get; init; }

    /// <summary>Length of the prefix in bits.</summary>
    public required int PrefixLength { get; init; }

    /// <summary>Address of the other end of a point-to-point link; null = none.</summary>
    public IPAddress? Peer { get; init; }

    /// <summary>RT_SCOPE_*: 0 = universe, 253 = link, 254 = host.</summary>
    public byte Scope { get; init; }

    /// <summary><see cref="Scope"/> as an enumeration.</summary>
    public AddressScope AddressScope { get => (AddressScope)Scope; init => Scope = (byte)value; }

    /// <summary>IFA_F_*: NODAD 0x02, PERMANENT 0x80, NOPREFIXROUTE 0x200 …</summary>
    public uint Flags { get; init; }

    /// <summary><see cref="Flags"/> as an enumeration.</summary>
    public AddressFlags AddressFlags { get => (AddressFlags)Flags; init => Flags = (uint)value; }

    /// <summary>IPv4: the broadcast address of its network, or null.</summary>
    public IPAddress? Broadcast { get; init; }

    /// <summary>IPv4: a name (<c>eth0:1</c>). Null = that of the link, which is then listed; so it is not compared.</summary>
    public string? Label { get => _label.Value; init => _label = new(value); }

    /// <summary>For how long new connections may choose it, and for how long it stays; <see cref="uint.MaxValue"/> = for ever. Null = both for ever.</summary>
    public (uint Preferred, uint Valid)? LifetimeSeconds { get; init; }

    /// <summary>IFA_* attributes without a property: the metric of its route, who made it, those of later kernels.</summary>
    public ValueList<RawAttribute> Other { get; init; }

    /// <summary>Reads an RTM_NEWADDR message; false when it is none or broken.</summary>
    public static bool TryParse(in NetlinkMessage message, [MaybeNullWhen(false)] out AddressEntry entry)
    {
        entry = null;
        return message.Type == RTM_NEWADDR && TryRead(message, out entry);
    }

    /// <summary>Reads the content of an RTM_NEWADDR or RTM_DELADDR message; false when it is broken.</summary>
    internal static bool TryRead(in NetlinkMessage message, [MaybeNullWhen(false)] out AddressEntry entry)
    {
        entry = null;
        if (!message.TryReadHeader(out ifaddrmsg header))
        {
            return false;
        }

        var attributes = new AttributePicker(message.Attributes<ifaddrmsg>());
        IPAddress? address = attributes.TakeAddress(IFA_ADDRESS);
        IPAddress? local = attributes.TakeAddress(IFA_LOCAL);

        // IPv6 without a peer has IFA_ADDRESS only.
        IPAddress? own = local ?? address;
        if (own is null || attributes.Malformed)
        {
            return false;
        }

        entry = new AddressEntry
        {
            Link = (int)header.ifa_index,
            Address = own,
            PrefixLength = header.ifa_prefixlen,
            Peer = address is null || address.Equals(own) ? null : address,
            Scope = header.ifa_scope,
            Flags = attributes.Take<uint>(IFA_FLAGS) ?? header.ifa_flags,
            Broadcast = attributes.TakeAddress(IFA_BROADCAST),
            Label = attributes.TakeString(IFA_LABEL),
            LifetimeSeconds = attributes.Take<ifa_cacheinfo>(IFA_CACHEINFO) is { } times and not { ifa_prefered: uint.MaxValue, ifa_valid: uint.MaxValue }
                ? (times.ifa_prefered, times.ifa_valid)
                : null,
            Other = attributes.Rest(),
        };
        return true;
    }
}
