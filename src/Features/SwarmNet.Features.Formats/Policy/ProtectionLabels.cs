using SwarmNet.Features.Policy;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Protections;

/// <summary>Compares the values of the labels that protect a service. Pure.</summary>
internal static class ProtectionLabels
{
    /// <summary>
    /// Whether the second value of a label may protect less than the first, whatever else the swarm has. Null is no label.
    /// </summary>
    public static bool Weakens(LabelDefinition label, string? before, string? after) => label switch
    {
        _ when label == KnownLabels.AcceptFrom || label == KnownLabels.EgressTo || label == KnownLabels.EgressLimit =>
            RuleCover.Widens(label, before, after),
        _ when label == KnownLabels.PolicyMode => before != "audit" && after == "audit",
        _ when label == KnownLabels.Isolate => before == "deny" && after != "deny",
        _ when label == KnownLabels.VolumePolicy => before is "stay" or "follow" && after is null or "anywhere",
        _ when label == KnownLabels.FenceAfter || label == KnownLabels.VolumeCopyEvery || label == KnownLabels.VolumeFailover =>
            before is not null && after is null,
        _ when label == KnownLabels.VolumeMaxLoss => before is not null && !IsAtMost(after, before),
        _ when label == KnownLabels.VolumeFence => before != "false" && after == "false",
        _ => before is not null && before != after,
    };

    private static bool IsAtMost(string? duration, string limit) =>
        DurationText.TryParse(duration ?? "", out var time) && DurationText.TryParse(limit, out var most) && time <= most;
}
