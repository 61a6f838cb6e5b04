using SwarmNet.Features.Volumes.HostPaths;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// The one limit on what the managers remember of a node's volumes and bound paths. Nothing is forgotten to make room, so a full node
/// gets no further ones. Pure.
/// </summary>
internal static class RecordRoom
{
    public const int MaxNodeBytes = 512 << 10;

    /// <summary>The records of all removed nodes, which one object of the store holds.</summary>
    public const int MaxRemovedBytes = 768 << 10;

    public static bool IsFull(Node node) => node.Volumes.Count + node.HostPaths.Count > 0 && node.CalculateSize() > MaxNodeBytes;

    /// <summary>Whether tasks that were placed at once have filled a node so far that this one's records would not fit.</summary>
    public static bool IsOverrun(Node node, SwarmTask task) => node.CalculateSize() > 2 * MaxNodeBytes && AddsRecords(node, task);

    /// <summary>Keeps a pending task away from the full nodes that lack one of its volumes or paths.</summary>
    public static TaskRoute? Restrict(StoreView view, SwarmTask task, TaskRoute? route)
    {
        if (!VolumeUse.MayHaveAny(task) || !view.Nodes.All.Any(IsFull))
        {
            return route;
        }

        var allowed = route is { IsRequired: true } ? route.NodeIds : [.. view.Nodes.All.Select(node => node.Id)];
        var full = allowed.Select(view.Nodes.Get).OfType<Node>().Where(node => IsFull(node) && AddsRecords(node, task)).ToList();
        return full.Count == 0 ? route : new([.. allowed.Except(full.Select(node => node.Id))], IsRequired: true, Refusal(full));
    }

    public static string Refusal(List<Node> full) =>
        $"the records of the volumes and bound paths of {Wording.List(full.Select(Wording.Name))} have reached their limit of "
        + $"{MaxNodeBytes >> 10} KiB: remove volumes there, or release paths that are no longer needed";

    private static bool AddsRecords(Node node, SwarmTask task) =>
        VolumeUse.Of(task).Exists(use => use.IsWritable && VolumeCopy.On(node, use.Name) is null)
        || HostPathRules.WrittenBy(task).Except(node.HostPaths.Select(known => known.Path)).Any();
}
