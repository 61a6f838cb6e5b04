using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Identities;

/// <summary>
/// The host name and the addresses under which a slot's data was last used. Its tasks tell them, and the record stands in where no task
/// does. Pure.
/// </summary>
internal sealed class SlotIdentity(ServiceIdentity? record, Slot slot)
{
    private readonly ReplicaIdentity? _recorded =
        record?.Replicas.FirstOrDefault(replica => replica.Slot == slot.Number && replica.NodeId == slot.NodeId);

    /// <summary>Empty if the slot has never had one.</summary>
    public string Hostname => NewestFirst.Select(HostnameOf).FirstOrDefault(name => name.Length > 0) ?? _recorded?.Hostname ?? "";

    public IEnumerable<KeptAddress> Addresses => NewestFirst.Where(HasStarted).Select(AddressesOf).FirstOrDefault(all => all.Count > 0)
        ?? _recorded?.Addresses.AsEnumerable() ?? [];

    private IEnumerable<SwarmTask> NewestFirst =>
        Enumerable.Reverse(slot.Tasks).Where(task => record?.GivenAt is not { } given || task.CreatedAt() >= given.ToDateTimeOffset());

    /// <summary>The identity of a slot's next task; null if it needs none.</summary>
    public static TaskIdentity? ForNewTask(StoreView view, Service service, Slot slot)
    {
        if (!IdentityRules.IsRecorded(service))
        {
            return null;
        }

        var record = IdentityRecords.Of(view, service);
        var identity = new TaskIdentity();
        if (IdentityRules.KeepsHostnames(view, service))
        {
            // A first name follows from the service's, so it also comes back where the record is lost.
            var digest = IdentityRecords.Digest($"{service.Spec.Annotations.Name} {slot.Number} {slot.NodeId}");
            identity.Hostname = new SlotIdentity(record, slot).Hostname is { Length: > 0 } kept ? kept
                : ReplicaNames.NotNumeric(digest)[..ReplicaNames.HostnameLength];
        }

        var stated = service.Spec.Task.Container?.Hostname ?? "";
        identity.IsHostnamePrivate = record is { IsCopy: true } && (stated.Length == 0 || stated == record.CopiedHostname);
        return identity;
    }

    /// <summary>A task that was only prepared has shown its name and addresses to no program.</summary>
    public static bool HasStarted(SwarmTask task) => task.Lineage?.RunningSince is not null
        || task.Status.State is TaskState.Starting or TaskState.Running or TaskState.Complete or TaskState.Failed;

    /// <summary>A task that was given no name, as by an earlier release, has its container's short ID.</summary>
    private static string HostnameOf(SwarmTask task)
    {
        if (task.Identity is { Hostname: { Length: > 0 } kept })
        {
            return kept;
        }

        var id = task.Status.Container?.ContainerId ?? "";
        var shortId = id[..Math.Min(id.Length, ReplicaNames.HostnameLength)];
        return HasStarted(task) && task.Spec.Container is { Hostname: "" } && ReplicaNames.IsShortId(shortId) ? shortId : "";
    }

    private static List<KeptAddress> AddressesOf(SwarmTask task) =>
    [
        .. from attachment in task.Networks
           where IdentityRules.HasKeptAddresses(attachment.Network)
           from address in attachment.Addresses
           select new KeptAddress { Network = attachment.Network.Spec.Annotations.Name, Address = address },
    ];
}
