namespace SwarmNet.Features.Volumes;

/// <summary>Gives up a node's copy of a volume: no task waits for it or prefers it any more. Its files stay on the node.</summary>
internal static class VolumeRelease
{
    public static Task ReleaseAsync(ControlApi control, string name, string node, CancellationToken cancellationToken) =>
        control.WriteAsync(
        transaction =>
        {
            var view = transaction.View;
            var copies = VolumeCopy.Where(view, volume => volume.Name == name).ToList();
            var matches = copies.FindAll(copy => copy.NodeId == node || (copy.NodeName == node && !copy.Volume.IsReleased));
            if (matches is not [var copy])
            {
                throw matches.Count > 1
                    ? Refuse.Invalid(
                        $"several nodes are named {node}: use one of the IDs {string.Join(", ", matches.Select(one => one.NodeId))}")
                    : Refuse.NotFound($"node {node} has no volume {name} to release: see `swarm volume ls --cluster`");
            }

            var user = view.TasksOfNode(copy.NodeId).FirstOrDefault(task =>
                task.DesiredState <= TaskState.Complete && !task.IsFinished() && VolumeUse.Of(task).Exists(use => use.Name == name));
            if (user is not null)
            {
                throw Refuse.Precondition(
                    $"{Wording.Name(view, user)} uses volume {name} on {copy.NodeName}: stop the service, or drain the node");
            }

            if (VolumeMoves.Active(view).Any(one => one.Move.Names.Contains(name)))
            {
                throw Refuse.Precondition($"volume {name} is being moved: wait until that has ended");
            }

            copy.Change(transaction, Release);
            return transaction.View.Cluster!;
        },
        cancellationToken);

    public static void Release(NodeVolume volume)
    {
        volume.IsReleased = true;
        volume.Users.Clear();
        volume.LeftBy.Clear();
    }
}
