using System.Text;
using SwarmNet.Netlink.Conntrack;
using SwarmNet.Netlink.NfTables;
using Expression = SwarmNet.Netlink.NfTables.NfExpression;

namespace SwarmNet.Engine.Firewall;

/// <summary>Turns nftables rules into <see cref="FilterRule"/>s by interpreting their expressions. Pure.</summary>
/// <param name="elementsOf">The elements of a set of the rules' table.</param>
/// <param name="isInterval">Whether a set holds ranges.</param>
internal sealed class NftRuleReader(Func<string, IReadOnlyList<NfElement>> elementsOf, Func<string, bool> isInterval)
{
    /// <summary>One rule; for a verdict map, one rule for each of its verdicts.</summary>
    public IEnumerable<FilterRule> Read(NfRuleEntry entry)
    {
        var expressions = entry.Expressions.Where(expression => !IsStatement(expression)).ToList();
        var scope = expressions switch
        {
            [] => FilterScope.Everything,
            [Expression.Meta { Key: NfMetaKey.L4Protocol } or Expression.Payload { Header: NfPayloadBase.Network, Offset: 9, Length: 1 },
                Expression.Compare] => FilterScope.Protocol,
            _ => FilterScope.Specific,
        };
        if (expressions.LastOrDefault() is Expression.Lookup { To: NfRegister.Verdict } map)
        {
            return elementsOf(map.Map).Where(element => element.Verdict is not null).Select(VerdictOf).Distinct().Select(verdict =>
                new FilterRule(ActionOf(verdict), scope, packet => Matches(expressions, packet, verdict)) { Target = verdict.Chain });
        }

        var action = entry.Expressions.Select(ActionOf).LastOrDefault(action => action != FilterAction.Continue);
        var target = entry.Expressions.OfType<Expression.Verdict>().LastOrDefault()?.Chain;
        return [new FilterRule(action, scope, packet => Matches(expressions, packet, null)) { Target = target }];
    }

    private static Expression.Verdict VerdictOf(NfElement element) => new(element.Verdict ?? NfVerdict.Continue, element.Chain);

    private static bool IsStatement(Expression expression) =>
        expression is Expression.Counter or Expression.Verdict or Expression.Object { Type: NfObjectType.Counter }
        || ActionOf(expression) != FilterAction.Continue;

    private static FilterAction ActionOf(Expression expression) => expression switch
    {
        Expression.Verdict { Code: NfVerdict.Accept } => FilterAction.Accept,
        Expression.Verdict { Code: NfVerdict.Drop } => FilterAction.Drop,
        Expression.Verdict { Code: NfVerdict.Return } => FilterAction.Return,
        Expression.Verdict { Code: NfVerdict.Jump } => FilterAction.Jump,
        Expression.Verdict { Code: NfVerdict.Goto } => FilterAction.Goto,
        Expression.Reject => FilterAction.Reject,
        Expression.Log => FilterAction.Log,
        Expression.Queue or Expression.QueueOf or Expression.Unknown { Name: "target" } => FilterAction.Unknown,
        _ => FilterAction.Continue,
    };

    /// <summary>
    /// nft(8) loads a value and tests it at once, so the last value loaded stands for the registers. A concatenation is unknown.
    /// </summary>
    private bool? Matches(List<Expression> expressions, Packet packet, Expression.Verdict? verdict)
    {
        bool? matches = true;
        byte[]? value = null;
        foreach (var expression in expressions)
        {
            switch (expression)
            {
                case Expression.Meta or Expression.Payload or Expression.Conntrack:
                    value = Load(expression, packet);
                    break;
                case Expression.Bitwise bits when value?.Length >= bits.Mask.Length:
                    value = [.. value.Take(bits.Mask.Length).Select((b, i) => (byte)((b & bits.Mask.Span[i]) ^ bits.Xor.Span[i]))];
                    break;
                case Expression.Compare compare when value?.Length >= compare.Value.Length:
                    matches &= Holds(compare.Comparison, Order(value, compare.Value.Span));
                    break;
                case Expression.Range range when value?.Length >= range.First.Length:
                    matches &= (Order(value, range.First.Span) >= 0 && Order(value, range.Last.Span) <= 0) != range.Invert;
                    break;
                case Expression.InSet set when value is not null:
                    matches &= Find(set.Set, value) is not null != set.Invert;
                    break;
                case Expression.Lookup { To: NfRegister.Verdict } map when value is not null:
                    matches &= Find(map.Map, value) is { } found && VerdictOf(found) == verdict;
                    break;
                default:
                    (matches, value) = (matches & null, null);
                    break;
            }
        }

        return matches;
    }

    private NfElement? Find(string set, byte[] value)
    {
        var all = elementsOf(set);
        var candidates = all.Where(element => !element.IsCatchAll && element.Key.Length <= value.Length);

        // A range is its first key and an end marker just past its last key. Where two ranges touch, the start counts.
        var best = candidates.Where(element => Order(value, element.Key.Span) is var order && (isInterval(set) ? order >= 0 : order == 0))
            .OrderBy(element => Convert.ToHexString(element.Key.Span), StringComparer.Ordinal).ThenBy(element => !element.IsIntervalEnd)
            .Cast<NfElement?>().LastOrDefault();
        return best is { IsIntervalEnd: false } ? best : all.Where(element => element.IsCatchAll).Cast<NfElement?>().FirstOrDefault();
    }

    private static int Order(byte[] value, ReadOnlySpan<byte> other) => value.AsSpan(0, other.Length).SequenceCompareTo(other);

    private static bool Holds(NfCompare comparison, int order) => comparison switch
    {
        NfCompare.Equal => order == 0,
        NfCompare.NotEqual => order != 0,
        NfCompare.Less => order < 0,
        NfCompare.LessOrEqual => order <= 0,
        NfCompare.Greater => order > 0,
        _ => order >= 0,
    };

    /// <summary>The bytes that the kernel would load; null when unknown.</summary>
    private static byte[]? Load(Expression load, Packet packet) => load switch
    {
        Expression.Meta { To: NfRegister.R0 } meta => meta.Key switch
        {
            NfMetaKey.InInterfaceName => Name(packet.In),
            NfMetaKey.OutInterfaceName => Name(packet.Out),
            NfMetaKey.InInterface => BitConverter.GetBytes(packet.In.Index),
            NfMetaKey.OutInterface => BitConverter.GetBytes(packet.Out.Index),
            NfMetaKey.NfProtocol => [(byte)(packet.IsIPv6 ? NfFamily.Ip6 : NfFamily.Ip)],
            NfMetaKey.L4Protocol => [packet.Protocol],
            _ => null,
        },
        Expression.Payload { To: NfRegister.R0 } payload => (payload.Header, payload.Offset, payload.Length, packet.IsIPv6) switch
        {
            (NfPayloadBase.Network, 9, 1, false) or (NfPayloadBase.Network, 6, 1, true) => [packet.Protocol],
            (NfPayloadBase.Network, 12, <= 4, false) or (NfPayloadBase.Network, 8, <= 16, true) =>
                packet.Source?.GetAddressBytes()[..payload.Length],
            (NfPayloadBase.Network, 16, <= 4, false) or (NfPayloadBase.Network, 24, <= 16, true) =>
                packet.Destination?.GetAddressBytes()[..payload.Length],
            (NfPayloadBase.Transport, 13, 1, _) when packet.IsSyn => [(byte)NfTcpFlags.Syn],
            (NfPayloadBase.Transport, 0, 2, _) => Port(packet.SourcePort),
            (NfPayloadBase.Transport, 2, 2, _) => Port(packet.DestinationPort),
            _ => null,
        },
        Expression.Conntrack { To: NfRegister.R0, Key: NfCtKey.State } =>
            BitConverter.GetBytes((uint)(packet.IsEstablished ? NfCtState.Established : NfCtState.New)),
        Expression.Conntrack { To: NfRegister.R0, Key: NfCtKey.Status } =>
            BitConverter.GetBytes(packet.IsDnat ? ConntrackStatus.DestinationNat : 0),
        _ => null,
    };

    private static byte[] Name(PacketLink link) => Encoding.UTF8.GetBytes((link.Name ?? "").PadRight(16, '\0'));

    private static byte[]? Port(ushort? port) => port is { } number ? [(byte)(number >> 8), (byte)number] : null;
}
