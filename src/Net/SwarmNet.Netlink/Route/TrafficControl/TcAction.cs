using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>What a filter does with a packet (tc-actions(8)). Each filter gets actions of its own, also where the listed ones were shared.</summary>
public abstract record TcAction
{
    private readonly Observed<TcStatistics> _statistics;

    private protected TcAction()
    {
    }

    /// <summary>Kind as tc(8) names it.</summary>
    public abstract string Kind { get; }

    /// <summary>As listed; not compared.</summary>
    public TcStatistics Statistics { get => _statistics.Value; private init => _statistics = new(value); }

    /// <summary>TCA_ACT_* attributes without a property: cookie, flags.</summary>
    public ValueList<RawAttribute> Other { get; init; }

    /// <summary>Options of its kind without a property.</summary>
    public ValueList<RawAttribute> OtherOptions { get; init; }

    // The type of each nest is its place in the list, from 1.
    internal static ValueList<TcAction> TakeList(ref AttributePicker filter, ushort type)
    {
        var actions = new List<TcAction>();
        NetlinkAttributeReader list = filter.TakeNested(type);
        while (list.TryRead(out NetlinkAttribute item))
        {
            var attributes = new AttributePicker(item.Nested);
            attributes.Drop(TCA_ACT_INDEX, TCA_ACT_PAD, TCA_ACT_USED_HW_STATS, TCA_ACT_IN_HW_COUNT);
            if (attributes.Peek(TCA_ACT_FLAGS).UInt32 is TCA_ACT_FLAGS_SKIP_HW or TCA_ACT_FLAGS_SKIP_SW)
            {
                attributes.Drop(TCA_ACT_FLAGS); // it has these from its filter
            }

            string kind = attributes.TakeString(TCA_ACT_KIND) ?? "";
            NetlinkAttributeReader all = attributes.TakeNested(TCA_ACT_OPTIONS);
            var options = new AttributePicker(all);
            TcAction? known = kind switch
            {
                "gact" => VerdictAction.Read(ref options),
                "mirred" => MirredAction.Read(ref options),
                "police" => PoliceAction.Read(ref options),
                _ => null,
            };
            actions.Add((known ?? new OtherAction(kind) { OtherOptions = new AttributePicker(all).Rest() }) with
            {
                Statistics = TcStatistics.Read(attributes.TakeNested(TCA_ACT_STATS)),
                Other = attributes.Rest(),
            });
            filter.Malformed |= attributes.Malformed || options.Malformed;
        }

        filter.Malformed |= list.Malformed;
        return [.. actions];
    }

    internal static void WriteList(NetlinkWriter writer, ushort type, ValueList<TcAction> actions)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(actions.Count, TCA_ACT_MAX_PRIO);
        if (actions.Count == 0)
        {
            return;
        }

        int list = writer.BeginNested(type);
        ushort place = 1;
        foreach (TcAction action in actions.Span)
        {
            int item = writer.BeginNested(place++);
            writer.PutString(TCA_ACT_KIND, action.Kind);
            int options = writer.BeginNested(TCA_ACT_OPTIONS);
            action.WriteOptions(writer);
            writer.PutRaw(action.OtherOptions);
            writer.EndNested(options);
            writer.PutRaw(action.Other);
            writer.EndNested(item);
        }

        writer.EndNested(list);
    }

    private protected virtual void WriteOptions(NetlinkWriter writer)
    {
    }
}
