using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Netlink.NfTables;

/// <summary>The tests that nft(8) puts before a field so that it is read only from packets that have it ("dependencies"), each once in a rule.</summary>
internal static class NfProtocols
{
    private const ushort ARPHRD_ETHER = 1;

    /// <summary>Loads fields one behind the other from <see cref="R0"/> on, each padded to 4 bytes.</summary>
    public static NfRule Load(NfRule rule, params ReadOnlySpan<NfField> fields)
    {
        // All tests come first: they use the register that the key starts in.
        int length = 0;
        foreach (NfField field in fields)
        {
            Require(rule, field);
            length += NfType.Pad(field.Length);
        }

        if (length is 0 or > 64)
        {
            throw new ArgumentException($"A key has 1 to 64 bytes, with each field padded to 4; this one has {length}.", nameof(fields));
        }

        NfRegister to = R0;
        foreach (NfField field in fields)
        {
            field.Load(rule, to);
            to += (uint)NfType.Pad(field.Length) / 4;
        }

        return rule;
    }

    /// <summary>Goes on for packets of IPv4, IPv6 or ARP, or for all others.</summary>
    public static NfRule Network(NfRule rule, NfFamily network, NfCompare comparison = NfCompare.Equal)
    {
        NfRuleContext context = rule.Context;
        if (comparison == NfCompare.Equal)
        {
            context.RequirePossible(network);
            if (context.Network is not null)
            {
                return rule;
            }

            context.Network = network;
        }

        if (context.Family is not (NfFamily.Bridge or NfFamily.NetDev))
        {
            return rule.Meta(NfMetaKey.NfProtocol, R0).Compare(R0, comparison, [(byte)network]);
        }

        ReadOnlySpan<byte> etherType = network == NfFamily.Ip ? [0x08, 0x00] : network == NfFamily.Ip6 ? [0x86, 0xdd] : [0x08, 0x06];
        return rule.Meta(NfMetaKey.Protocol, R0).Compare(R0, comparison, etherType);
    }

    /// <summary>Goes on for packets of an IP protocol, or for all others.</summary>
    public static NfRule Transport(NfRule rule, byte protocol, NfCompare comparison = NfCompare.Equal)
    {
        if (comparison != NfCompare.Equal)
        {
            return rule.Meta(NfMetaKey.L4Protocol, R0).Compare(R0, comparison, [protocol]);
        }

        return rule.Context.Transport switch
        {
            null => rule.L4ProtocolIs(protocol, R0),
            byte known when known == protocol => rule,
            byte known => throw rule.Context.Mistake($"sees only protocol {known}, so nothing of protocol {protocol} can apply: write one rule for each"),
        };
    }

    private static void Require(NfRule rule, NfField field)
    {
        NfRuleContext context = rule.Context;
        if (field.NeedsPorts)
        {
            context.RequirePorts();
        }

        if (field.NeedsEthernet && !context.IsEthernet)
        {
            context.IsEthernet = true;
            rule.Is(NfField.InInterfaceType, ARPHRD_ETHER);
        }

        if (field.Network is { } network)
        {
            Network(rule, network);
        }

        context.TransportIsInSet |= field == NfField.Protocol;
    }
}
