using System.Text;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Netlink.NfTables;

/// <summary>Words for what the kernel knows about a packet: interfaces, marks, its flow and its socket. See <see cref="NfMatches"/>.</summary>
public static class NfMetaMatches
{
    /// <summary><c>iifname "eth0"</c>; with a <c>*</c> at the end, all names that begin so. The interface need not exist yet.</summary>
    public static NfRule InInterface(this NfRule rule, string name) => Name(rule, NfField.InInterfaceName, name);

    /// <summary><c>oifname "eth0"</c>; with a <c>*</c> at the end, all names that begin so. The interface need not exist yet.</summary>
    public static NfRule OutInterface(this NfRule rule, string name) => Name(rule, NfField.OutInterfaceName, name);

    /// <summary><c>iif 2</c>: by index.</summary>
    public static NfRule InInterface(this NfRule rule, int index) => rule.Is(NfField.InInterface, (ulong)index);

    /// <summary><c>oif 2</c>: by index.</summary>
    public static NfRule OutInterface(this NfRule rule, int index) => rule.Is(NfField.OutInterface, (ulong)index);

    /// <summary><c>meta mark 5</c>, or <c>meta mark &amp; 0xff == 5</c>.</summary>
    public static NfRule Mark(this NfRule rule, uint mark, uint mask = uint.MaxValue) => Bits(rule, NfField.Mark, mark, mask);

    /// <summary><c>ct mark 5</c>, or <c>ct mark &amp; 0xff == 5</c>.</summary>
    public static NfRule ConntrackMark(this NfRule rule, uint mark, uint mask = uint.MaxValue) => Bits(rule, NfField.ConntrackMark, mark, mask);

    /// <summary><c>ct state established,related</c>: any of them; after <c>Not</c>, none.</summary>
    public static NfRule ConntrackState(this NfRule rule, NfCtState states) => rule.Any(NfField.Conntrack(NfCtKey.State, 4), (uint)states);

    /// <summary><c>ct status dnat</c>: any of the bits of <see cref="Conntrack.ConntrackStatus"/>; after <c>Not</c>, none.</summary>
    public static NfRule ConntrackStatus(this NfRule rule, uint bits) => rule.Any(NfField.Conntrack(NfCtKey.Status, 4), bits);

    /// <summary><c>ct direction reply</c>.</summary>
    public static NfRule ConntrackDirection(this NfRule rule, NfCtDirection direction) =>
        rule.Is(NfField.Conntrack(NfCtKey.Direction, 1), (ulong)direction);

    /// <summary><c>ipsec in reqid 7</c>, or <c>out</c>: the packet came, or will go, through a transformation with this request id.</summary>
    public static NfRule IpsecRequestId(this NfRule rule, uint id, bool outgoing)
    {
        NfCompare comparison = rule.Context.TakeComparison();
        return rule.Transformation(NfXfrmKey.RequestId, outgoing, R0).Compare(R0, comparison, NfMatches.Number(NfField.Mark, id, stackalloc byte[8]));
    }

    /// <summary><c>socket transparent 1</c>: the socket that will receive has IP_TRANSPARENT. Without a socket the rule ends, also after <c>Not</c>.</summary>
    public static NfRule SocketIsTransparent(this NfRule rule) => rule.Is(NfField.Socket(NfSocketKey.Transparent, 1), 1);

    /// <summary><c>socket wildcard 1</c>: the socket that will receive is bound to all addresses. Without a socket the rule ends, also after <c>Not</c>.</summary>
    public static NfRule SocketIsWildcard(this NfRule rule) => rule.Is(NfField.Socket(NfSocketKey.Wildcard, 1), 1);

    /// <summary><c>socket cgroupv2 level 1 "system.slice"</c>: the packet's socket was made in this control group, or below it (Linux 5.13).</summary>
    /// <param name="rule">The rule.</param>
    /// <param name="id">The inode number of the group's folder.</param>
    /// <param name="level">How many folders it lies below the root.</param>
    public static NfRule SocketInControlGroup(this NfRule rule, ulong id, byte level) => rule.Is(NfField.Socket(NfSocketKey.ControlGroup, 8, level), id);

    private static NfRule Bits(NfRule rule, NfField field, uint value, uint mask) => mask == uint.MaxValue ? rule.Is(field, value) : rule.Is(field, value, mask);

    private static NfRule Name(NfRule rule, NfField field, string name)
    {
        bool isPrefix = name.EndsWith('*');
        Span<byte> bytes = stackalloc byte[field.Length];
        if (!Encoding.UTF8.TryGetBytes(name.AsSpan(0, name.Length - (isPrefix ? 1 : 0)), bytes[..^1], out int length) || length == 0)
        {
            throw new ArgumentException($"\"{name}\" names no interface: a name has 1 to 15 bytes, which a * may follow.", nameof(name));
        }

        NfCompare comparison = rule.Context.TakeComparison();
        return field.Load(rule, R0).Compare(R0, comparison, isPrefix ? bytes[..length] : bytes);
    }
}
