using SwarmNet.Grammar;
using SwarmNet.Manager.Scheduler;

namespace SwarmNet.Features.Devices;

/// <summary>Places a task that has CDI devices, such as GPUs, on a node that reports them. Devices are shared, and not counted.</summary>
internal sealed class DevicesFeature : ManagerFeature
{
    /// <summary>Whether a node has the CDI devices of a task.</summary>
    public static bool AreOn(Node node, TaskSpec? task) => NamesIn(task).All(name => Has(node, name));

    public override NodeNeed? Requires(StoreView view, SwarmTask task)
    {
        var names = NamesIn(task.Spec).ToList();
        if (names.Count == 0)
        {
            return null;
        }

        var wanted = Wording.List(names.Select(name => string.Join(" or ", GpuRequest.Candidates(name))));
        return new NodeNeed($"CDI device {wanted}")
        {
            Equipment = new(
                node => names.TrueForAll(name => Has(node, name)),
                node => $"has {Wording.List(ReportedBy(node).DefaultIfEmpty("none"), 10)}",
                "on a node with that device, put its CDI specification into /etc/cdi, which for NVIDIA the program nvidia-ctk writes"),
        };
    }

    private static IEnumerable<string> NamesIn(TaskSpec? task) =>
        task?.Container is { } container ? HostAccess.DeviceEntries(container.Labels).Where(HostDevice.IsCdiName) : [];

    private static IEnumerable<string> ReportedBy(Node node) =>
        node.Description?.Engine?.Plugins.Where(plugin => plugin.Type == HostDevice.PluginType).Select(plugin => plugin.Name) ?? [];

    private static bool Has(Node node, string name) => ReportedBy(node).Intersect(GpuRequest.Candidates(name)).Any();
}
