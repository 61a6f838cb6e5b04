using System.Net;
using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>A <see cref="RuleEntry"/> as the content of a message.</summary>
internal static class RuleCodec
{
    // Linux 6.15, newer than the headers of most hosts.
    private const ushort FRA_SPORT_MASK = 28;
    private const ushort FRA_DPORT_MASK = 29;

    /// <summary>Null when it is broken, or a rule of multicast routing.</summary>
    internal static RuleEntry? Read(in NetlinkMessage message)
    {
        if (!message.TryReadHeader(out fib_rule_hdr header) || header.family is not (AF_INET or AF_INET6))
        {
            return null;
        }

        var attributes = new AttributePicker(message.Attributes<fib_rule_hdr>());
        attributes.Drop(FRA_PAD);

        // The kernel leaves out a mark of 0, and names the full mask, which we call none.
        uint? mask = attributes.Take<uint>(FRA_FWMASK);
        var rule = new RuleEntry
        {
            IsIPv6 = header.family == AF_INET6,
            Priority = attributes.Take<uint>(FRA_PRIORITY) ?? 0,
            Action = (RuleAction)header.action,
            Table = attributes.Take<uint>(FRA_TABLE) ?? header.table,
            UsesVrfTable = attributes.TakeBool(FRA_L3MDEV) ?? false,
            GotoPriority = attributes.Take<uint>(FRA_GOTO) ?? 0,
            From = TakeNetwork(ref attributes, FRA_SRC, header.family, header.src_len),
            To = TakeNetwork(ref attributes, FRA_DST, header.family, header.dst_len),
            Tos = header.tos,
            Mark = attributes.Take<uint>(FRA_FWMARK) ?? (mask is null ? null : 0),
            MarkMask = UnlessAllOnes(mask),
            InInterface = attributes.TakeString(FRA_IIFNAME),
            OutInterface = attributes.TakeString(FRA_OIFNAME),
            IpProtocol = attributes.Take<byte>(FRA_IP_PROTO) ?? 0,
            SourcePorts = TakePorts(ref attributes, FRA_SPORT_RANGE, FRA_SPORT_MASK),
            DestinationPorts = TakePorts(ref attributes, FRA_DPORT_RANGE, FRA_DPORT_MASK),
            Users = attributes.Take<fib_rule_uid_range>(FRA_UID_RANGE) is { } users ? (users.start, users.end) : null,
            IsInverted = (header.flags & FIB_RULE_INVERT) != 0,
            SuppressPrefixLength = UnlessAllOnes(attributes.Take<uint>(FRA_SUPPRESS_PREFIXLEN)),
            SuppressLinkGroup = UnlessAllOnes(attributes.Take<uint>(FRA_SUPPRESS_IFGROUP)),
            Protocol = attributes.Take<byte>(FRA_PROTOCOL) ?? 0,
            Other = attributes.Rest(),
        };
        return attributes.Malformed ? null : rule;
    }

    internal static void Write(NetlinkWriter writer, RuleEntry rule)
    {
        byte family = rule.IsIPv6 ? AF_INET6 : AF_INET;
        if (!AddressEncoding.IsOf(family, rule.From?.BaseAddress) || !AddressEncoding.IsOf(family, rule.To?.BaseAddress))
        {
            throw new ArgumentException($"Rule {rule.Priority} has a network of the other address family: IsIPv6 says which it is of.", nameof(rule));
        }

        if (rule is { Mark: null, MarkMask: not null })
        {
            throw new ArgumentException($"Rule {rule.Priority} has a mask and no mark: give the mark, also when it is 0.", nameof(rule));
        }

        writer.Append(new fib_rule_hdr
        {
            family = family,
            dst_len = (byte)(rule.To?.PrefixLength ?? 0),
            src_len = (byte)(rule.From?.PrefixLength ?? 0),
            tos = rule.Tos,
            table = rule.Table <= byte.MaxValue ? (byte)rule.Table : RT_TABLE_UNSPEC,
            action = (byte)rule.Action,
            flags = rule.IsInverted ? FIB_RULE_INVERT : 0,
        });
        writer.PutNetwork(FRA_SRC, rule.From);
        writer.PutNetwork(FRA_DST, rule.To);
        writer.PutOptional<uint>(FRA_PRIORITY, rule.HasPriority ? rule.Priority : null);
        writer.PutUnlessZero(FRA_TABLE, rule.Table > byte.MaxValue ? rule.Table : 0);
        writer.PutOptional<bool>(FRA_L3MDEV, rule.UsesVrfTable ? true : null);
        writer.PutUnlessZero(FRA_GOTO, rule.GotoPriority);
        if (rule.Mark is { } mark)
        {
            writer.Put(FRA_FWMARK, mark);
            writer.Put(FRA_FWMASK, rule.MarkMask ?? uint.MaxValue);
        }

        writer.PutOptional(FRA_IIFNAME, rule.InInterface);
        writer.PutOptional(FRA_OIFNAME, rule.OutInterface);
        writer.PutOptional<byte>(FRA_IP_PROTO, rule.IpProtocol == 0 ? null : rule.IpProtocol);
        PutPorts(writer, FRA_SPORT_RANGE, rule.SourcePorts);
        PutPorts(writer, FRA_DPORT_RANGE, rule.DestinationPorts);
        if (rule.Users is var (first, last))
        {
            writer.PutValue(FRA_UID_RANGE, new fib_rule_uid_range { start = first, end = last });
        }

        writer.PutOptional(FRA_SUPPRESS_PREFIXLEN, rule.SuppressPrefixLength);
        writer.PutOptional(FRA_SUPPRESS_IFGROUP, rule.SuppressLinkGroup);
        writer.PutOptional<byte>(FRA_PROTOCOL, rule.Protocol == 0 ? null : rule.Protocol);
        writer.PutRaw(rule.Other);
    }

    private static uint? UnlessAllOnes(uint? value) => value == uint.MaxValue ? null : value;

    private static IPNetwork? TakeNetwork(ref AttributePicker attributes, ushort type, byte family, byte prefixLength)
    {
        ReadOnlySpan<byte> address = attributes.TakeBytes(type);
        if (prefixLength == 0)
        {
            return null;
        }

        attributes.Malformed |= !AddressEncoding.TryMakeNetwork(family, address, prefixLength, out IPNetwork network) || address.IsEmpty;
        return network;
    }

    private static (ushort, ushort)? TakePorts(ref AttributePicker attributes, ushort type, ushort maskType)
    {
        // Later kernels add the full mask to a single port by themselves.
        if (attributes.Peek(maskType).UInt16 == ushort.MaxValue)
        {
            attributes.Drop(maskType);
        }

        return attributes.Take<fib_rule_port_range>(type) is { } ports ? (ports.start, ports.end) : null;
    }

    private static void PutPorts(NetlinkWriter writer, ushort type, (ushort, ushort)? ports)
    {
        if (ports is var (first, last))
        {
            writer.PutValue(type, new fib_rule_port_range { start = first, end = last });
        }
    }
}
