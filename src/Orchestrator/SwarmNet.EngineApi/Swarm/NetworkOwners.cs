using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Swarm;

/// <summary>Finds the service whose network another one joins. Pure.</summary>
internal static class NetworkOwners
{
    /// <summary>Null for tasks with a network of their own, and if the owner does not exist.</summary>
    public static Service? Of(StoreView view, TaskSpec? task) =>
        NetworkSharing.OwnerOf(task?.Container) is { } name ? view.Services.FindByName(name) : null;

    /// <summary>The service that has this one's addresses: its owner, or else itself.</summary>
    public static Service OrSelf(StoreView view, Service service) =>
        Of(view, service.Spec.Task) is { } owner && Admits(owner.Spec, service.Spec.Annotations) ? owner : service;

    public static bool Admits(ServiceSpec owner, Annotations? joining) => NetworkSharing.IsOwner(owner.Task?.Container)
        && owner.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel) == joining?.Labels.GetValueOrDefault(StoreView.StackLabel);
}
