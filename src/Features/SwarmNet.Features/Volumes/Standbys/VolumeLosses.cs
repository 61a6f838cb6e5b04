using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>The cluster object's record of the writes that failovers have taken out of use, and what is said of it. Pure.</summary>
internal static class VolumeLosses
{
    /// <summary>Most losses on record. Beyond that, the oldest of the volume with the most goes.</summary>
    public const int MaxRecords = 500;

    /// <summary>The losses, oldest first.</summary>
    public static IEnumerable<VolumeLoss> All(StoreView view) => view.Cluster?.VolumeLosses ?? [];

    /// <summary>Records that copies are given up, with the span and the successor of <paramref name="common"/>.</summary>
    public static void Record(StoreTransaction transaction, List<VolumeCopy> copies, VolumeLoss common)
    {
        var added = copies.ConvertAll(copy =>
            new VolumeLoss(common) { Name = copy.Name, KeptId = copy.Stamp!.Id, NodeName = copy.NodeName });
        var losses = All(transaction.View).Where(old => !added.Exists(loss => (loss.Name, loss.KeptId) == (old.Name, old.KeptId)))
            .Concat(added).ToList();
        while (losses.Count > MaxRecords)
        {
            losses.Remove(losses.GroupBy(loss => loss.Name).MaxBy(ofVolume => ofVolume.Count())!.First());
        }

        Store(transaction, losses);
    }

    public static void Remove(StoreTransaction transaction, IEnumerable<VolumeLoss> losses) =>
        Store(transaction, [.. All(transaction.View).Except(losses)]);

    /// <summary><c>volume dismiss-loss</c>. It includes the volumes that failed over with this one, and returns all names.</summary>
    public static List<string> Dismiss(StoreTransaction transaction, string name)
    {
        var losses = MeantBy(transaction.View, name).SelectMany(loss => Together(transaction.View, loss)).ToList();
        Remove(transaction, losses);
        return [.. losses.Select(loss => loss.Name).Distinct()];
    }

    /// <summary>A volume's losses, oldest first. It refuses a volume that has none.</summary>
    public static List<VolumeLoss> Require(StoreView view, string name) =>
        All(view).Where(loss => loss.Name == name).ToList() is { Count: > 0 } losses
            ? losses
            : throw Refuse.NotFound($"volume {Wording.Plain(name)} has no loss on record: `swarm doctor` lists those that have");

    /// <summary>The losses of all volumes that were given up with this one.</summary>
    public static List<VolumeLoss> Together(StoreView view, VolumeLoss loss) =>
        [.. All(view).Where(other => other.SuccessorId == loss.SuccessorId)];

    /// <summary>The copy with the lost writes, which may lie under another name; null if it has been deleted.</summary>
    public static VolumeCopy? KeptCopy(StoreView view, VolumeLoss loss) =>
        VolumeCopy.Where(view, volume => !volume.IsMissing && volume.Stamp?.Id == loss.KeptId && volume.Stamp.Name == loss.Name)
            .Where(copy => copy.NodeName == loss.NodeName).OrderBy(copy => !VolumeMoves.IsReady(view, copy.NodeId)).FirstOrDefault();

    /// <summary>The loss whose writes are in use again, in this copy; null if there is none.</summary>
    public static VolumeLoss? RecoveredBy(StoreView view, VolumeCopy copy) =>
        copy is { IsUsable: true, Volume.IsReleased: false, Stamp: { Ancestors: [.., var parent] } stamp }
            ? All(view).FirstOrDefault(loss =>
                (loss.Name, loss.KeptId, loss.NodeName) == (copy.Name, parent, copy.NodeName) && loss.SuccessorId != stamp.Id)
            : null;

    /// <summary>One reason for each failover of the service's volumes, newest first.</summary>
    public static IEnumerable<Reason> Explain(StoreView view, ServiceSpec spec)
    {
        if (!All(view).Any())
        {
            return [];
        }

        var names = VolumeUse.NamesOf(spec).ToHashSet();
        return Explain(view, All(view).Where(loss => names.Contains(loss.Name)));
    }

    /// <summary>All losses, also those whose services have been removed.</summary>
    public static IEnumerable<Finding> Findings(StoreView view) =>
        Explain(view, All(view)).Select(loss => new Finding(Finding.Warning, "volumes", "", $"{loss.Subject} {loss.Text}", loss.Remedy));

    /// <summary>The losses of a volume, or else of a stack.</summary>
    private static List<VolumeLoss> MeantBy(StoreView view, string name)
    {
        if (All(view).Any(loss => loss.Name == name))
        {
            return Require(view, name);
        }

        var specs = view.Services.All.Select(service => service.Spec).ToList();
        var ofStack = specs.Where(spec => spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel) == name)
            .SelectMany(VolumeUse.NamesOf).ToHashSet();

        // A script may name each of a project's volumes, although the first has taken the others along.
        var isOfProject = specs.Exists(spec =>
            ServiceStates.ProjectOf(spec.Annotations) is not null && VolumeUse.NamesOf(spec).Contains(name));
        return isOfProject ? [] : ofStack.Count > 0 ? [.. All(view).Where(loss => ofStack.Contains(loss.Name))] : Require(view, name);
    }

    private static IEnumerable<Reason> Explain(StoreView view, IEnumerable<VolumeLoss> losses) =>
        losses.DistinctBy(loss => loss.SuccessorId).Reverse().Select(loss => Explain(view, WithData(view, loss)));

    /// <summary>The remedies name one volume of a failover, which must not be an empty anchor.</summary>
    private static VolumeLoss WithData(StoreView view, VolumeLoss loss) =>
        Together(view, loss).Prepend(loss).FirstOrDefault(one => !AnchorNames.Matches(one.Name)) ?? loss;

    private static Reason Explain(StoreView view, VolumeLoss loss)
    {
        var together = Together(view, loss);
        var kept = together.Select(one => KeptCopy(view, one)).OfType<VolumeCopy>().ToList();
        var place = kept.Count == 0
            ? $"{loss.NodeName} does not have that data any more"
            : $"that data is kept in volume {Wording.List(kept.Select(copy => copy.Name))} on {loss.NodeName}";
        var occasion = loss.IsFailback ? "a failback" : "a failover, and later writes if the host was only cut off";
        var text = $"lost what was written from {loss.Since.ToDateTimeOffset():u} to {loss.Until.ToDateTimeOffset():u} "
            + $"({Wording.Span((loss.Until - loss.Since).ToTimeSpan())}) in {occasion}; {place}";
        List<string> remedies = [];
        if (kept.Count > 0)
        {
            var comeback = view.Nodes.Get(kept[0].NodeId) is null ? "has joined again" : "is back";
            var condition = VolumeMoves.IsReady(view, kept[0].NodeId) ? "" : $"once {loss.NodeName} {comeback}, ";
            remedies.Add($"{condition}read it (`swarm volume export --node {loss.NodeName} {(KeptCopy(view, loss) ?? kept[0]).Name}`)");
        }

        if (kept.Count == together.Count && loss.Equals(All(view).Last(other => other.Name == loss.Name)))
        {
            remedies.Add($"go back to it (`swarm volume failback {loss.Name}`)");
        }

        remedies.Add($"accept the loss (`swarm volume dismiss-loss {loss.Name}`)");
        return new($"volume {Wording.List(together.Select(one => one.Name))}", text, string.Join("; or ", remedies));
    }

    private static void Store(StoreTransaction transaction, List<VolumeLoss> losses)
    {
        var cluster = transaction.View.Cluster!.Clone();
        cluster.VolumeLosses.Clear();
        cluster.VolumeLosses.AddRange(losses);
        transaction.Update(cluster);
    }
}
