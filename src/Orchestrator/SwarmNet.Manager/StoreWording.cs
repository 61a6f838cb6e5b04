using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager;

/// <summary>The part of <see cref="Wording"/> that needs the store.</summary>
internal static class StoreWording
{
    extension(Wording)
    {
        public static string NodeName(StoreView view, string id) =>
            view.Nodes.Get(id) is { } node ? Wording.Name(node) : $"the removed node {id}";

        public static string Name(StoreView view, SwarmTask task) => task.ServiceId.Length == 0 ? task.Id
            : Wording.IsNamedBySlot(task) ? $"{Wording.ServiceOf(task)}.{task.Slot}"
            : $"{Wording.ServiceOf(task)}.{(view.Nodes.Get(task.NodeId) is { } node ? Wording.Name(node) : task.NodeId)}";
    }
}
