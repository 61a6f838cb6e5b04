using SwarmNet.Netlink.Xfrm;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Encryption;

/// <summary>Either an IPsec state or an outgoing policy. A state is there before a policy names it, and goes after none does any more: no packet is lost.</summary>
internal readonly record struct Transform(XfrmStateSpec? State, XfrmPolicySpec? Policy = null) : IEntry<Transform>
{
    public static IEqualityComparer<Transform> ByKey { get; } = EqualityComparer<Transform>.Create(static (a, b) => a.Key.Equals(b.Key), static entry => entry.Key.GetHashCode());

    /// <summary>As observed: a state that is to be replaced before its sequence numbers run out (<see cref="TransformKernel"/>).</summary>
    public bool IsWorn { get; init; }

    public int Layer => State is null ? 1 : 0;

    private (XfrmStateId?, XfrmSelector?) Key => (State?.Id, Policy?.Selector);

    /// <summary>Whether a state is as wanted. A kernel in lockdown shows keys as zeros, which proves nothing and counts as the same.</summary>
    public static bool IsSame(XfrmStateSpec present, XfrmStateSpec wanted) =>
        present.Equals(wanted)
        || (present.Aead.Key.Length == wanted.Aead.Key.Length && !present.Aead.Key.Span.ContainsAnyExcept((byte)0)
            && (present with { Aead = wanted.Aead }).Equals(wanted) && present.Aead.Algorithm == wanted.Aead.Algorithm && present.Aead.IcvBits == wanted.Aead.IcvBits);

    public bool Satisfies(Transform wanted) => State is null ? Policy!.Equals(wanted.Policy) : !IsWorn && IsSame(State, wanted.State!);

    public override string ToString() =>
        State is null ? $"IPsec policy to {Policy!.Selector.Destination.BaseAddress}" : $"IPsec state 0x{State.Spi:x8} from {State.Source} to {State.Destination}";
}
