namespace SwarmNet.Features.Volumes;

/// <summary>The store's part of <c>volume import</c>.</summary>
internal static class VolumeImport
{
    public static void Check(StoreView view, string name, Node node)
    {
        var user = view.Nodes.All.SelectMany(any => VolumeMoves.Users(view, any.Id, [name]))
            .FirstOrDefault(task => task.DesiredState <= TaskState.Complete);
        var obstacle = !VolumeUse.IsName(name) ? "that is not a valid name"
            : !VolumeMoves.CanCopy(node) ? $"{Wording.Name(node)} is not ready, or cannot copy volumes"
            : user is not null ? $"{Wording.Name(view, user)} uses it, so run `swarm service stop {Wording.ServiceOf(user)}` first"
            : VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(name)) ? "it is being moved"
            : null;
        if (obstacle is not null)
        {
            throw Refuse.Precondition($"volume {Wording.Plain(name)} is not imported: {obstacle}");
        }
    }

    /// <summary>The imported copy takes over the slots of the current one, unless several nodes have a current copy.</summary>
    public static Task RecordAsync(ControlApi control, string name, string nodeId) => control.WriteAsync(
        transaction =>
        {
            var node = transaction.View.Nodes.Get(nodeId) ?? throw Refuse.NotFound($"node {nodeId} not found");
            var current = VolumeCopy.Where(transaction.View, volume => volume.Name == name && volume.Users.Count > 0).ToList();
            VolumeMoves.HandOver(transaction, name, current is [var one] ? one.NodeId : nodeId, nodeId);
            return node;
        },
        CancellationToken.None);
}
