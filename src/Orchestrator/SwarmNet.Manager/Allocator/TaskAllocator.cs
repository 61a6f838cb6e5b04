using System.Net;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>Gives tasks their addresses, and moves them from NEW to PENDING.</summary>
internal sealed class TaskAllocator(AllocationQueues queues, NetworkAllocator networks, NodeAllocator nodes, ServiceAllocator services)
{
    // The live tasks that hold addresses or take part in networks.
    private readonly Dictionary<string, SwarmTask> _tasks = [];
    private readonly TaskAddresses _addresses = new(networks);

    private AddressHandovers Handovers => field ??= new(queues, networks, _addresses);

    public void Observe(SwarmTask? before, SwarmTask? after)
    {
        var id = (after ?? before)!.Id;
        _tasks.Remove(id, out var held);
        if (after is not null && !after.IsDead())
        {
            _tasks[id] = after;
            if ((after.Status.State == TaskState.New && after.DesiredState <= TaskState.Complete) || AddressHandovers.IsAwaiting(after))
            {
                queues.Tasks.Add(id);
            }
        }
        else
        {
            queues.WakeWaiting(id);
            Handovers.Forget(id);
        }

        _addresses.Observe(held, _tasks.GetValueOrDefault(id));
        nodes.CountTask(held, _tasks.GetValueOrDefault(id));
    }

    public void Plan(WriteBatch batch, StoreView view, string id, DateTimeOffset now)
    {
        if (view.Tasks.Get(id) is { } pending && AddressHandovers.IsAwaiting(pending))
        {
            Handovers.Plan(batch, view, pending, now);
            return;
        }

        if (view.Tasks.Get(id) is not { Status.State: TaskState.New } task || task.DesiredState > TaskState.Complete)
        {
            return;
        }

        var service = view.Services.Get(task.ServiceId);
        if (task.ServiceId.Length > 0 && (service is null || !services.IsAllocated(service)))
        {
            queues.WaitFor(task.ServiceId, queues.Tasks, id);
            if (services.ErrorOf(task.ServiceId) is { } reason)
            {
                Explain(batch, task, reason);
            }

            return;
        }

        var configs = WantedNetworks(view, task, service).ToList();
        if (configs.Find(wanted => !networks.IsNodeLocal(wanted.Target) && !networks.Allocated.ContainsKey(wanted.Target)) is { } missing)
        {
            queues.WaitFor(missing.Target, queues.Tasks, id);
            Explain(batch, task, view.Networks.Get(missing.Target) is { } network
                ? $"network {network.Spec.Annotations.Name} has no subnet yet" : $"network {missing.Target} not found");
            return;
        }

        var kept = _addresses.WantedBy(view, task, configs.Select(wanted => wanted.Target));
        List<NetworkAttachment> attachments = [];
        foreach (var wanted in configs)
        {
            if ((RefusalOf(view, task, wanted) ?? TryAttach(batch, view, wanted, kept, attachments)) is { } error)
            {
                ReleaseAttachments(attachments);
                queues.MarkStuck(queues.Tasks, id);
                Explain(batch, task, error);
                return;
            }
        }

        batch.Add(
            transaction => WriteTask(transaction, id, attachments, kept),
            () =>
            {
                ReleaseAttachments(attachments);
                queues.Tasks.Add(id);
            });
    }

    private static bool WriteTask(StoreTransaction transaction, string id, List<NetworkAttachment> attachments, List<WantedAddress> kept)
    {
        if (transaction.View.Tasks.Get(id) is not { Status.State: TaskState.New } current)
        {
            return false;
        }

        var task = current.Clone();
        task.Networks.Clear();
        task.Networks.AddRange(attachments);
        foreach (var holderId in kept.Select(one => one.Holder?.Id).OfType<string>().Distinct())
        {
            task.Identity ??= new TaskIdentity();
            task.Identity.AwaitedTaskIds.Add(holderId);
        }

        if (transaction.View.Services.Get(task.ServiceId) is { } service)
        {
            task.Endpoint = service.Endpoint;
        }

        task.Status.State = TaskState.Pending;
        task.Status.Message = "pending task scheduling";
        task.Status.Err = string.Empty;
        task.Status.Timestamp = transaction.Now;
        transaction.Update(task);
        return true;
    }

    /// <summary>Why a container that is attached by hand must not have an address that it asks for; null if it may.</summary>
    private static string? RefusalOf(StoreView view, SwarmTask task, NetworkAttachmentConfig wanted)
    {
        foreach (var text in wanted.Addresses)
        {
            if (view.Networks.Get(wanted.Target) is { } network && IPAddress.TryParse(text.Split('/')[0], out var address)
                && !TaskAddresses.MayTake(view, task, network, address))
            {
                return $"address {address} of network {network.Spec.Annotations.Name} is taken, because a service has fixed it";
            }
        }

        return null;
    }

    /// <summary>The networks of a task: its own, and ingress when its service publishes ports there.</summary>
    private IEnumerable<NetworkAttachmentConfig> WantedNetworks(StoreView view, SwarmTask task, Service? service)
    {
        var own = task.Spec.Networks.Count > 0 || service is null ? task.Spec.Networks : service.Spec.Networks;
        if (service is null || !NetworkRules.HasIngressPort(service.Spec) || networks.IngressId is null)
        {
            return own;
        }

        var ingress = new NetworkAttachmentConfig { Target = networks.IngressId };
        return view.Features.Any(feature => feature.AttachesIngressLast(task)) ? own.Append(ingress) : own.Prepend(ingress);
    }

    /// <summary>Adds an attachment with an address; the reason when there is none.</summary>
    private string? TryAttach(
        WriteBatch batch, StoreView view, NetworkAttachmentConfig wanted, List<WantedAddress> kept, List<NetworkAttachment> attachments)
    {
        if (view.Networks.Get(wanted.Target) is not { } network)
        {
            return $"network {wanted.Target} not found";
        }

        var attachment = new NetworkAttachment { Network = network };
        attachment.Aliases.AddRange(wanted.Aliases);
        attachment.DriverAttachmentOpts.Add(wanted.DriverAttachmentOpts);
        if (networks.Allocated.TryGetValue(network.Id, out var addresses))
        {
            var free = kept.FindAll(one => one.NetworkId == network.Id && one.Holder is null).ConvertAll(one => one.Address);

            // Only who attaches a container by hand may ask for an address.
            if (addresses.TryAllocate(wanted.Addresses, free) is not { } allocated)
            {
                return wanted.Addresses.Count == 0 ? networks.Exhausted(batch, view, addresses.Network)
                    : $"address {string.Join(" or ", wanted.Addresses)} of network {network.Spec.Annotations.Name} is taken, or in none of its subnets";
            }

            attachment.Addresses.AddRange(allocated);
        }
        else
        {
            // The node gives them.
            attachment.Addresses.AddRange(wanted.Addresses);
        }

        attachments.Add(attachment);
        return null;
    }

    private void ReleaseAttachments(List<NetworkAttachment> attachments)
    {
        foreach (var attachment in attachments)
        {
            // Straight to the pool: giving back what was just taken brings nobody else nearer to an address.
            foreach (var address in attachment.Addresses)
            {
                networks.Find(attachment.Network.Id)?.Release(address);
            }
        }
    }

    /// <summary>A task that waits says why.</summary>
    private static void Explain(WriteBatch batch, SwarmTask task, string reason)
    {
        if (task.Status.Err != reason)
        {
            batch.ChangeTask(task.Id, current => current.Status.State == TaskState.New, (waiting, _) => waiting.Status.Err = reason);
        }
    }
}
