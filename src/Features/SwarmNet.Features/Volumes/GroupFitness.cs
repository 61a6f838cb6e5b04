using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// The one test of whether a node can take a group's volumes and run its tasks. Moves, standby copies, failovers and failbacks all use
/// it, and it asks the scheduler's filters. Pure.
/// </summary>
/// <param name="view">The store.</param>
/// <param name="group">The volumes and their slots.</param>
/// <param name="isAsked">Whether somebody asks for this node, and so accepts that its volumes of the same names are set aside.</param>
internal sealed class GroupFitness(StoreView view, VolumeGroup group, bool isAsked)
{
    private readonly List<string> _names = group.Names;

    /// <summary>Whether the volumes come by a move, which also stops the <see cref="GlobalUsers"/>.</summary>
    public bool IsMove { get; init; }

    /// <summary>A node as the scheduler sees it once the tasks with these volumes have stopped.</summary>
    public static NodeInfo InfoOf(StoreView view, Node node, List<string> names)
    {
        var info = new NodeInfo(node);
        view.TasksOfNode(node.Id).Except(VolumeMoves.Users(view, node.Id, names)).ToList().ForEach(info.Set);
        return info;
    }

    /// <summary>Names a user of the copy that cannot be stopped and replaced; null if there is none.</summary>
    public static string? Unstoppable(StoreView view, VolumeCopy copy, bool isMove = false)
    {
        var user = view.TasksOfNode(copy.NodeId).FirstOrDefault(task =>
            task.DesiredState <= TaskState.Complete && !task.IsFinished() && (task.JobIteration is not null || task.Slot == 0)
            && !(isMove && GlobalUsers.IsStoppedByMoves(task)) && VolumeUse.NamesOf(task).Contains(copy.Name));
        return user is null ? null : $"the {(user.JobIteration is null ? "global task" : "job")} {Wording.Name(view, user)} uses it";
    }

    /// <summary>Why these copies cannot come to the node; null if they can.</summary>
    public string? Obstacle(Node node, List<VolumeCopy> arriving) =>
        OfVolumes(node, arriving) ?? OfTasks(node, group.Members.Where(member => member.IsLive));

    /// <summary>As <see cref="Obstacle"/>. A standby is for later, so it must also suit the services that are stopped now.</summary>
    public string? StandbyObstacle(Node node, List<VolumeCopy> arriving)
    {
        if (Obstacle(node, arriving) is { } obstacle)
        {
            return obstacle;
        }

        return group.Members.Where(member => !member.IsLive).Select(member => OfTasks(node, [member]))
            .FirstOrDefault(text => text is not null);
    }

    private string? OfVolumes(Node node, List<VolumeCopy> arriving)
    {
        if (!VolumeMoves.CanCopy(node) || VolumeRestore.IsStale(node))
        {
            return $"{Wording.Name(node)} is not ready, or cannot copy volumes";
        }

        if (RecordRoom.IsFull(node) && arriving.Exists(copy => VolumeCopy.On(node, copy.Name) is null))
        {
            return RecordRoom.Refusal([node]);
        }

        foreach (var own in arriving.Select(copy => VolumeCopy.On(node, copy.Name)).OfType<VolumeCopy>())
        {
            if (own.Volume.IsFixed || own.Volume.IsRemote)
            {
                return $"volume {own.Name} exists there with driver options";
            }

            if (!isAsked && HasOtherData(own))
            {
                return $"it has other data in volume {own.Name}";
            }

            if (Unstoppable(view, own, IsMove) is { } user)
            {
                return user;
            }
        }

        return null;
    }

    /// <summary>Whether a copy must keep its name. Any other is renamed when the volume arrives.</summary>
    private bool HasOtherData(VolumeCopy own)
    {
        if (own.Volume.IsReleased || IsFormerCopy(own))
        {
            return false;
        }

        return own.Stamp is not null || KeptVolumes.Protects(view, own.Volume) || KeptVolumes.IsLoose(view, own.Volume);
    }

    /// <summary>Whether it was left behind, or only belongs to replicas of the group's services that were scaled away.</summary>
    private bool IsFormerCopy(VolumeCopy own) => own.IsOwned && own.Volume.Keepers.Count == 0
        && own.Volume.Users.All(slot => group.Members.Find(one => VolumeUse.IsSlotOf(slot, one.Spec.Annotations.Name)) is { } member
            && !view.TasksOfService(member.Task.ServiceId).Any(task => task.IsRunnable() && task.Slot == VolumeUse.NumberOf(slot)));

    /// <summary>The members must fit on the node all at once, beside the tasks of other groups that are on their way to it.</summary>
    private string? OfTasks(Node node, IEnumerable<GroupMember> members)
    {
        var info = InfoOf(view, node, _names);
        foreach (var expected in ExpectedOn(node).Where(task => new FilterRun(view, task).Passes(info)))
        {
            info.Set(expected);
        }

        // A service that has chosen "anywhere" holds nothing up that happens by itself.
        foreach (var task in members.Where(member => isAsked || VolumePolicy.Of(view, member.Spec).Stays).Select(member => member.Task))
        {
            var filters = new FilterRun(view, task);
            if (!filters.Passes(info))
            {
                return $"{Wording.Name(view, task)} cannot run there ({filters.Explain()})";
            }

            info.Set(task);
        }

        return null;
    }

    /// <summary>The unplaced tasks of other groups whose volumes the node has, or is about to get.</summary>
    private IEnumerable<SwarmTask> ExpectedOn(Node node)
    {
        var unplaced = view.TasksOfNode("").Where(task => task.IsRunnable() && VolumeUse.MayHaveAny(task)).ToList();
        if (unplaced.Count == 0)
        {
            return [];
        }

        var names = VolumeCopy.In(node).Where(copy => !copy.Volume.IsReleased).Select(copy => copy.Stamp)
            .Concat(node.VolumeOrders.Select(order => order.Stamp))
            .Where(stamp => stamp?.State == VolumeStamp.Types.State.Current).Select(stamp => stamp!.Name)
            .Concat(VolumeMoves.Active(view).Where(one => one.Move.TargetId == node.Id).SelectMany(one => one.Move.Names))
            .ToHashSet();
        return unplaced.Where(task => VolumeUse.NamesOf(task) is var own && names.Overlaps(own) && !own.Intersect(_names).Any());
    }
}
