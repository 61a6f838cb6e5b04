using SwarmNet.Engine.Volumes;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>The standby copies on one node that show one instant. They arrive one by one, so a set may be incomplete. Pure.</summary>
internal sealed record StandbySet(Node Node, List<VolumeCopy> Copies)
{
    public VolumeStamp Stamp => Copies[0].Volume.Stamp;

    public DateTimeOffset CopiedAt => Stamp.CopiedAt.ToDateTimeOffset();

    /// <summary>The sets of the nodes that are not down, newest first.</summary>
    public static IEnumerable<StandbySet> All(StoreView view) =>
        (from node in view.Nodes.All
         where node.Volumes.Count > 0 && node.Status?.State != NodeState.Down && !VolumeRestore.IsStale(node)
         from set in VolumeCopy.In(node)
             .Where(copy => copy is { Stamp: null, Volume.Stamp.State: State.Standby } && copy.OpenOrder(view) is null)
             .GroupBy(copy => copy.Volume.Stamp.Id)
         select new StandbySet(node, [.. set])).OrderByDescending(set => set.Stamp.Sequence);

    /// <summary>The sets on other nodes that have an earlier state of each of these copies, newest first.</summary>
    public static IEnumerable<StandbySet> Of(StoreView view, List<VolumeCopy> homes) =>
        All(view).Where(set => homes.TrueForAll(home => set.For(home) is not null && home.NodeId != set.Node.Id));

    /// <summary>Whether a later set, of the branch that is in use, has every volume that belongs with this copy.</summary>
    public static bool IsSurplus(StoreView view, VolumeCopy standby)
    {
        var (stamp, sets) = (standby.Volume.Stamp, All(view).ToList());
        var laterSets = sets.FindAll(later => later.Stamp.Sequence > stamp.Sequence && later.Replaces(view, standby));
        if (laterSets.Count == 0 || sets.Find(set => set.Node.Id == standby.NodeId && set.Stamp.Id == stamp.Id) is not { } own)
        {
            return false;
        }

        var together = own.WithoutFormerCompanions(view, standby);
        return laterSets.Exists(later => together.TrueForAll(old => later.Replaces(view, old)));
    }

    /// <summary>Whether its volume has been set aside. No failover can use it then, and no later set may ever come.</summary>
    public static bool IsOfSetAsideData(StoreView view, VolumeCopy standby) =>
        VolumeCopy.Where(view, volume => volume.Stamp is not null).Any(one => standby.IsRelatedTo(one) && SetAsideNames.Matches(one.Name))
        && IsOfReplacedData(view, standby);

    /// <summary>The standby copy that was made from this copy, or from one of its ancestors.</summary>
    public VolumeCopy? For(VolumeCopy home) => home.Stamp is not { } own ? null : Copies.Find(copy =>
        copy.Volume.Stamp is { Ancestors: [.., var parent] } stamp && (stamp.Name, stamp.Identity) == (own.Name, own.Identity)
        && stamp.Id != own.Id && own.ContinuesFrom(parent));

    /// <summary>Whether no task has used the copy since this set was made from it.</summary>
    public bool HasAllOf(StoreView view, VolumeCopy home) => home.Volume.Attempt?.CopyId == Stamp.Id && StandbyPlan.IsFinal(view, home);

    private static IEnumerable<VolumeCopy> HomesOf(StoreView view, VolumeCopy standby) => VolumeCopy.Named(view, standby.Volume.Stamp.Name)
        .Where(home => !home.Volume.IsReleased && (home.IsRelatedTo(standby) || IsOfReplacedData(view, standby)));

    private bool Replaces(StoreView view, VolumeCopy old) => Copies.Exists(copy => copy.Volume.Stamp.Name == old.Volume.Stamp.Name)
        && HomesOf(view, old).Any(home => For(home) is not null);

    /// <summary>A project's volumes that are no longer copied together will never be in one set again.</summary>
    private List<VolumeCopy> WithoutFormerCompanions(StoreView view, VolumeCopy standby)
    {
        if (Copies.Count == 1 || HomesOf(view, standby).ToList() is not [{ Volume.Attempt: { } last } home])
        {
            return Copies;
        }

        var group = VolumeGroup.Of(view, [home]);
        if (Companions.ProjectOf(group) is null)
        {
            return Copies;
        }

        return Copies.FindAll(old => group.Names.Contains(old.Volume.Stamp.Name)
            || HomesOf(view, old).Any(other => other.Volume.Attempt?.CopyId == last.CopyId));
    }

    /// <summary>Whether its volume is out of use, as after an import, and a node within reach still has that volume's data.</summary>
    private static bool IsOfReplacedData(StoreView view, VolumeCopy standby)
    {
        var originals = VolumeCopy.Where(view, volume => volume.Stamp is { State: not State.Standby }).Where(standby.IsRelatedTo).ToList();
        if (originals.Exists(copy => copy is { Stamp: not null, Volume.IsReleased: false }))
        {
            return false;
        }

        return standby.Volume.Stamp.Ancestors is [.., var parent] && originals.Exists(copy =>
            copy.Volume is { IsMissing: false, Stamp.IsChanged: false } && copy.Volume.Stamp.ContinuesFrom(parent)
            && view.Nodes.Get(copy.NodeId) is { Status.State: NodeState.Ready } node && !VolumeRestore.IsStale(node));
    }
}
