using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>The name of a queueing discipline (<c>1:</c>, minor 0) or of one of its classes (<c>1:10</c>). tc(8) writes both numbers in hexadecimal.</summary>
/// <param name="Major">The queueing discipline.</param>
/// <param name="Minor">The class.</param>
public readonly record struct TcHandle(ushort Major, ushort Minor = 0)
{
    /// <summary>The parent of the queueing discipline by which a link sends, and of the topmost classes.</summary>
    public static TcHandle Root => Of(TC_H_ROOT);

    /// <summary>The parent of a <see cref="ClsactQdisc"/> or an <see cref="IngressQdisc"/>.</summary>
    public static TcHandle Ingress => Of(TC_H_INGRESS);

    /// <summary>The parent of the filters of a <see cref="ClsactQdisc"/> that see what the link receives.</summary>
    public static TcHandle ClsactIngress => new(Ingress.Major, (ushort)TC_H_MIN_INGRESS);

    /// <summary>The parent of the filters of a <see cref="ClsactQdisc"/> that see what the link sends.</summary>
    public static TcHandle ClsactEgress => new(Ingress.Major, (ushort)TC_H_MIN_EGRESS);

    internal uint Value => ((uint)Major << 16) | Minor;

    /// <summary>As tc(8) writes it.</summary>
    public override string ToString() => this == Root ? "root" : Minor == 0 ? $"{Major:x}:" : $"{Major:x}:{Minor:x}";

    internal static TcHandle Of(uint value) => new((ushort)(value >> 16), (ushort)value);
}
