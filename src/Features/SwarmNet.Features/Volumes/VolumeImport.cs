using State = SwarmNet.Protocol.VolumeStamp.Types.State;

namespace SwarmNet.Features.Volumes;

/// <summary>The store's part of <c>volume import</c>.</summary>
internal static class VolumeImport
{
    public static void Check(StoreView view, string name, Node node)
    {
        var user = view.Nodes.All.Select(any => VolumeMoves.LiveUser(view, any.Id, name)).FirstOrDefault(task => task is not null);
        var obstacle = !VolumeUse.IsName(name) ? "that is not a valid name"
            : !VolumeMoves.CanCopy(node) ? $"{Wording.Name(node)} is not ready, or cannot copy volumes"
            : user is not null ? $"{Wording.Name(view, user)} uses it, so run `swarm service stop {Wording.ServiceOf(user)}` first"
            : VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(name)) ? "it is being moved"
            : VolumeRestore.IsStale(node) ? $"{Wording.Name(node)} has not reported its volumes since the restore"
            : node.VolumeOrders.Any(order => order.Failure.Length == 0 && (order.Stamp?.Name ?? order.Volume) == name)
                ? $"{Wording.Name(node)} is still changing its copy, so try again"
            : null;
        if (obstacle is not null)
        {
            throw Refuse.Precondition($"volume {Wording.Plain(name)} is not imported: {obstacle}");
        }
    }

    /// <summary>The imported copy takes over the slots of the current one, unless several nodes have a current copy.</summary>
    public static Node Record(StoreTransaction transaction, string name, string nodeId)
    {
        var node = transaction.View.Nodes.Get(nodeId) ?? throw Refuse.NotFound($"node {nodeId} not found");
        var copies = VolumeCopy.Named(transaction.View, name);
        var current = copies.FindAll(copy => copy.Volume.Users.Count > 0) is { Count: > 0 } used ? used
            : copies.FindAll(copy => copy is { Stamp: not null, IsOwned: false, Volume.IsReleased: false });
        current.ForEach(copy => VolumeMoves.Abandon(transaction, copy));
        VolumeHandover.Complete(transaction, name, current is [var one] ? one.NodeId : nodeId, nodeId, isStamped: false);
        if (current is [var earlier] && earlier.NodeId != nodeId)
        {
            KeepFromPrunes(transaction, earlier, node);
        }

        return node;
    }

    /// <inheritdoc cref="Record"/>
    public static Task RecordAsync(ControlApi control, string name, string nodeId) =>
        control.WriteAsync(transaction => Record(transaction, name, nodeId), CancellationToken.None);

    /// <summary>No other copy has its writes. A stamp says so by a successor's node without a successor's ID.</summary>
    private static void KeepFromPrunes(StoreTransaction transaction, VolumeCopy earlier, Node successor)
    {
        if (earlier is { Stamp.State: State.Current, Volume.IsMissing: false } && earlier.OpenOrder(transaction.View) is null
            && transaction.View.Nodes.Get(earlier.NodeId) is { } node && Stamps.AreKeptBy(node))
        {
            var stamp = earlier.Stamp.In(State.Released);
            (stamp.SuccessorNodeId, stamp.SuccessorNodeName) = (successor.Id, Wording.Name(successor));
            earlier.Order(transaction, earlier.NewOrder(VolumeOrder.Types.Action.Stamp, stamp));
        }
    }
}
