using static SwarmNet.Netlink.Route.RouteConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>What a route tells the connections that use it (<c>linux/rtnetlink.h</c> RTAX_*, ip-route(8)); 0 = nothing.</summary>
public sealed record RouteMetrics
{
    /// <summary>MTU of the path.</summary>
    public uint MtuBytes { get; init; }

    /// <summary>Largest segment that TCP announces.</summary>
    public uint AdvertisedMssBytes { get; init; }

    /// <summary>TTL or hop limit.</summary>
    public uint HopLimit { get; init; }

    /// <summary>Largest window that TCP announces.</summary>
    public uint WindowBytes { get; init; }

    /// <summary>First congestion window.</summary>
    public uint InitialCongestionWindowSegments { get; init; }

    /// <summary>First receive window.</summary>
    public uint InitialReceiveWindowSegments { get; init; }

    /// <summary>Shortest time before a retransmission; counts only when bit 13 of <see cref="Locked"/> is set.</summary>
    public uint MinRtoMilliseconds { get; init; }

    /// <summary>RTAX_FEATURE_*: 1 ECN.</summary>
    public uint Features { get; init; }

    /// <summary>No delayed acknowledgements.</summary>
    public bool QuickAck { get; init; }

    /// <summary>Congestion control (<c>cubic</c>), or null.</summary>
    public string? CongestionControl { get; init; }

    /// <summary>The metrics that the kernel does not adapt, bit 1 &lt;&lt; RTAX_* for each: 4 is the MTU.</summary>
    public uint Locked { get; init; }

    /// <summary>RTAX_* attributes without a property.</summary>
    public ValueList<RawAttribute> Other { get; init; }

    internal static RouteMetrics Read(ref AttributePicker metrics) => new()
    {
        MtuBytes = metrics.Take<uint>(RTAX_MTU) ?? 0,
        AdvertisedMssBytes = metrics.Take<uint>(RTAX_ADVMSS) ?? 0,
        HopLimit = metrics.Take<uint>(RTAX_HOPLIMIT) ?? 0,
        WindowBytes = metrics.Take<uint>(RTAX_WINDOW) ?? 0,
        InitialCongestionWindowSegments = metrics.Take<uint>(RTAX_INITCWND) ?? 0,
        InitialReceiveWindowSegments = metrics.Take<uint>(RTAX_INITRWND) ?? 0,
        MinRtoMilliseconds = metrics.Take<uint>(RTAX_RTO_MIN) ?? 0,
        Features = metrics.Take<uint>(RTAX_FEATURES) ?? 0,
        QuickAck = metrics.Take<uint>(RTAX_QUICKACK) is > 0,
        CongestionControl = metrics.TakeString(RTAX_CC_ALGO),
        Locked = metrics.Take<uint>(RTAX_LOCK) ?? 0,
        Other = metrics.Rest(),
    };

    internal void Write(NetlinkWriter writer)
    {
        int nest = writer.BeginNested(RTA_METRICS);
        writer.PutUnlessZero(RTAX_MTU, MtuBytes);
        writer.PutUnlessZero(RTAX_ADVMSS, AdvertisedMssBytes);
        writer.PutUnlessZero(RTAX_HOPLIMIT, HopLimit);
        writer.PutUnlessZero(RTAX_WINDOW, WindowBytes);
        writer.PutUnlessZero(RTAX_INITCWND, InitialCongestionWindowSegments);
        writer.PutUnlessZero(RTAX_INITRWND, InitialReceiveWindowSegments);
        writer.PutUnlessZero(RTAX_RTO_MIN, MinRtoMilliseconds);
        writer.PutUnlessZero(RTAX_FEATURES, Features);
        writer.PutUnlessZero(RTAX_QUICKACK, QuickAck ? 1u : 0);
        writer.PutOptional(RTAX_CC_ALGO, CongestionControl);
        writer.PutUnlessZero(RTAX_LOCK, Locked);
        writer.PutRaw(Other);
        writer.EndNested(nest);
    }
}
