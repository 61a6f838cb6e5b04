using System.Runtime.CompilerServices;
using Google.Protobuf;
using SwarmNet.Agent.Network.Policy;
using SwarmNet.Grammar.Labels;
using SwarmNet.Overlay.Policy;
using static SwarmNet.Features.Policy.ServicePolicies;

namespace SwarmNet.Features.Policy;

/// <summary>Refuses rules that would not fit into a node's tables. Any node may get the rules of all services.</summary>
internal static class PolicyBudget
{
    /// <summary>An owner with no more entries is admitted even to a full swarm, because nodes let larger ones give way.</summary>
    public const int Small = 2048;

    // Stored labels never change.
    private static readonly ConditionalWeakTable<Annotations, StrongBox<int>> s_sizes = [];

    /// <summary>For one stack, or for a service or network outside of stacks.</summary>
    public static int OfStack => NetworkPolicy.Capacity / 8;

    /// <summary>The rest is for published ports, egress limits and revocations.</summary>
    public static int OfSwarm => NetworkPolicy.Capacity / 4 * 3;

    /// <param name="view">The store with the change in it.</param>
    /// <param name="before">The object before the change; null for a new one.</param>
    /// <param name="after">The object after the change; null for a removed one.</param>
    public static void Check(StoreView view, IMessage? before, IMessage? after)
    {
        var (old, wanted) = (LabelsOf(before), LabelsOf(after));
        if (wanted is null || !StoreView.HoldsPolicy(after) || wanted.Equals(old)
            || (old is not null && (SizeOf(wanted) <= SizeOf(old) || IsRevocation(old, wanted))))
        {
            return;
        }

        var all = view.PolicyHolders.Select(id => LabelsOf((IMessage?)view.Services.Get(id) ?? view.Networks.Get(id))).OfType<Annotations>()
            .ToList();
        var stack = StackOf(wanted);
        var ofStack = stack.Length == 0 ? SizeOf(wanted) : all.Where(other => StackOf(other) == stack).Sum(other => (long)SizeOf(other));
        var ofSwarm = all.Sum(other => (long)SizeOf(other));
        var excess = ofStack > OfStack ? $"{(stack.Length == 0 ? "it" : $"the stack {stack}")} would have {ofStack}, and may have {OfStack}"
            : ofSwarm > OfSwarm && ofStack > Small ? $"the swarm would have {ofSwarm}, and may have {OfSwarm}"
            : null;
        if (excess is not null)
        {
            throw Refuse.Invalid($"the network policy of {wanted.Name} takes {SizeOf(wanted)} entries of each node's table; {excess}: "
                + "name fewer ranges of ports, above all for subnets that contain other entries");
        }
    }

    /// <summary>A node has a copy of the limit for each of its services.</summary>
    /// <exception cref="FormatException">It is malformed or too large.</exception>
    public static void CheckLimit(string text)
    {
        var size = new Workload("") { Egress = PolicyRules.ToEgressRules(PolicyText.Parse(KnownLabels.EgressLimit, text)) }.CountEntries();
        if (size > Small)
        {
            throw new FormatException($"the label {KnownLabels.EgressLimit} takes {size} entries of each node's table, "
                + $"and may take {Small}: name fewer ranges of ports");
        }
    }

    private static Annotations? LabelsOf(IMessage? value) => (value as Service)?.Spec.Annotations ?? (value as Network)?.Spec.Annotations;

    /// <summary>Every first list allows less than none did, so only a small one counts.</summary>
    private static bool IsRevocation(Annotations old, Annotations wanted) =>
        Array.TrueForAll([KnownLabels.AcceptFrom, KnownLabels.EgressTo], label => label.TextIn(old.Labels) is { } list
            ? !RuleCover.Widens(label, list, label.TextIn(wanted.Labels))
            : SizeOf(label, wanted) <= Small);

    private static int SizeOf(Annotations owner) =>
        s_sizes.GetValue(owner, _ => new(SizeOf(KnownLabels.AcceptFrom, owner) + SizeOf(KnownLabels.EgressTo, owner))).Value;

    private static int SizeOf(LabelDefinition label, Annotations owner) => EntriesOf(label, owner) is not { } entries ? 0
        : label == KnownLabels.AcceptFrom ? new Workload("") { Accept = PolicyRules.ToAcceptRules(entries) }.CountEntries()
        : new Workload("") { Egress = PolicyRules.ToEgressRules(entries) }.CountEntries();
}
