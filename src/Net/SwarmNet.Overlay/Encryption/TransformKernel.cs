using SwarmNet.Netlink.Xfrm;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Encryption;

/// <summary>Reads and writes <see cref="Transform"/>s in the kernel.</summary>
internal static class TransformKernel
{
    /// <summary>
    /// A sender stops at 2^32 packets, since a sequence number must not come twice (RFC 4303 §2.2). Well before that its state is made anew,
    /// which starts the count, and with a new random start also the nonces, afresh.
    /// </summary>
    private const ulong WornPackets = 3ul << 30;

    /// <summary>Of what the kernel lists, all that is ours.</summary>
    public static Entries<Transform> Ours(IEnumerable<XfrmStateEntry> states, IEnumerable<XfrmPolicySpec> policies) =>
    [
        .. states.Where(static entry => entry.Spec.RequestId == Transforms.Id).Select(static entry => new Transform(entry.Spec) { IsWorn = entry.Packets > WornPackets }),
        .. policies.Where(static policy => policy.Mark == Transforms.Mark && policy.Direction == XfrmDirection.Out).Select(static policy => new Transform(null, policy)),
    ];

    /// <summary>Encodes differences in their order. A policy is replaced in one step; an altered state goes out and in again.</summary>
    public static XfrmBatch Encode(IEnumerable<Difference<Transform>> differences)
    {
        var batch = new XfrmBatch();
        foreach (Difference<Transform> difference in differences)
        {
            _ = difference switch
            {
                { Wanted.Policy: { } policy } => batch.ReplacePolicy(policy),
                { Observed.Policy: { } policy } => batch.DeletePolicy(policy, ignoreMissing: true),
                { Wanted.State: { } state, Observed: null } => batch.AddState(state),
                { Wanted.State: { } state } => batch.DeleteState(state.Id, ignoreMissing: true).AddState(state),
                _ => batch.DeleteState(difference.Entry.State!.Id, ignoreMissing: true),
            };
        }

        return batch;
    }
}
