using System.Net;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Networks;

/// <summary>Something that a VXLAN device without learning must know of a remote endpoint.</summary>
/// <param name="Kind">The kernel's table.</param>
/// <param name="Mac">The endpoint's MAC address.</param>
/// <param name="Address">Of a neighbour the endpoint's; of a tunnel entry its host's tunnel end, null where it leads elsewhere than ours do.</param>
internal readonly record struct ForwardingEntry(ForwardingKind Kind, MacAddress Mac, IPAddress? Address = null) : IEntry<ForwardingEntry>
{
    public static IEqualityComparer<ForwardingEntry> ByKey { get; } = EqualityComparer<ForwardingEntry>.Create(static (a, b) => a.Key == b.Key, static entry => entry.Key.GetHashCode());

    public int Layer => (int)Kind;

    private ForwardingEntry Key => Kind == ForwardingKind.Neighbour ? this with { Mac = default } : this with { Address = null };

    public bool Satisfies(ForwardingEntry wanted) => this == wanted;

    public override string ToString() => Kind == ForwardingKind.Neighbour ? $"neighbour {Address}" : $"forwarding entry {Mac}";
}
