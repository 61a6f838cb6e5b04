using SwarmNet.Manager.Extensions.DeadNodes;

namespace SwarmNet.Manager.Extensions;

internal abstract partial class ManagerExtension
{
    static partial void AddDeadNodes(List<ManagerExtension> all) => all.Add(new DeadNodesExtension());
}
