using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Orchestrators;

namespace SwarmNet.Features.Identities;

/// <summary>Makes a service's <see cref="ServiceIdentity"/>, and finds the record of a service that was renamed. Pure.</summary>
internal static class ServiceIdentities
{
    /// <summary>Most records of services that do not exist.</summary>
    public const int MaxAbsent = 4096;

    /// <summary>The record, with what the service's tasks tell beyond it. A slot that was scaled away stays in it.</summary>
    public static ServiceIdentity Current(StoreView view, Service service)
    {
        var stored = IdentityRecords.Of(view, service) ?? new ServiceIdentity();
        var record = Describe(service);
        record.GivenAt = stored.GivenAt;
        record.IsCopy = stored.IsCopy;
        record.CopiedHostname = stored.CopiedHostname;
        record.YieldedNames.AddRange(service.YieldedNames);
        record.ContainerName = KnownLabels.ContainerName.TextIn(service.Spec.Annotations.Labels) ?? "";

        var keepsAddresses = IdentityRules.KeepsAddresses(service);
        var present = view.TasksOfService(service.Id).GroupBy(SlotKey.Of).Where(tasks => tasks.Key.Slot <= IdentityRecords.MaxReplicas)
            .Select(tasks => ReplicaOf(Slot.Of(tasks.Key, tasks)));
        record.Replicas.AddRange(present.UnionBy(stored.Replicas, replica => (replica.Slot, replica.NodeId))
            .Where(replica => replica.NodeId.Length == 0 || view.Nodes.Get(replica.NodeId) is not null)
            .OrderBy(replica => replica.Slot).ThenBy(replica => replica.NodeId, StringComparer.Ordinal).Take(IdentityRecords.MaxReplicas));
        if (keepsAddresses)
        {
            record.Vips.AddRange(service.Endpoint is null ? stored.Vips : VipsOf(view, service));
        }

        return record;

        ReplicaIdentity ReplicaOf(Slot slot)
        {
            var identity = new SlotIdentity(stored, slot);
            var addresses = keepsAddresses ? identity.Addresses : [];
            return new() { Slot = slot.Number, NodeId = slot.NodeId, Hostname = identity.Hostname, Addresses = { addresses } };
        }
    }

    /// <summary>The one removed service of the same stack and image whose data a new service goes on with; null if there is none.</summary>
    public static string? FormerNameOf(StoreView view, Service service)
    {
        var own = Describe(service);
        if (own.Sources.Count == 0)
        {
            return null;
        }

        var candidates = IdentityRecords.OfStack(view, own.Stack)
            .Where(record => record.Image == own.Image && view.Services.FindByName(record.Service) is null)
            .Where(record => view.Services.All.All(other => other.FormerName != record.Service)).ToList();
        if (candidates.FindAll(record => record.Sources.Equals(own.Sources)) is [var withSameData])
        {
            return withSameData.Service;
        }

        // An anonymous volume is named after its service, so the deployment that renames a service copies it under another name.
        var justRemoved = candidates.Where(record => record.Sources.Keys.ToHashSet().SetEquals(own.Sources.Keys))
            .Where(record => view.TasksOfStack(own.Stack).Any(task => task.ServiceAnnotations.Name == record.Service)).ToList();
        return justRemoved is [var replaced] ? replaced.Service : null;
    }

    public static List<Secret> Absent(StoreView view) =>
        [.. IdentityRecords.All(view).Where(secret => view.Services.FindByName(secret.Identity.Service) is null)];

    /// <summary>Beyond the limit, the oldest record of a service without data goes, or else the oldest one.</summary>
    public static void DropSurplus(StoreTransaction transaction)
    {
        if (Absent(transaction.View) is { Count: > MaxAbsent } absent)
        {
            transaction.Remove(absent.MinBy(secret => (secret.Identity.Sources.Count > 0, secret.Meta.Version.Index))!);
        }
    }

    private static ServiceIdentity Describe(Service service)
    {
        var storage = ServiceStorages.Of(service.Spec, isJob: false);
        var record = new ServiceIdentity { Stack = IdentityRecords.StackOf(service), Service = storage.Name, Image = storage.Image };
        foreach (var mount in storage.Mounts.Where(mount => mount.IsWritable))
        {
            record.Sources[mount.Target] = $"{mount.Source}/{mount.Subpath}";
        }

        return record;
    }

    private static IEnumerable<KeptAddress> VipsOf(StoreView view, Service service) =>
        from vip in service.Endpoint.VirtualIps
        let network = view.Networks.Get(vip.NetworkId)
        where network is not null && IdentityRules.HasKeptAddresses(network)
        select new KeptAddress { Network = network.Spec.Annotations.Name, Address = vip.Addr };
}
