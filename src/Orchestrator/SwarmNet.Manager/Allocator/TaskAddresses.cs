using System.Net;
using SwarmNet.Manager.Identities;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Allocator;

/// <summary>An address that a task should have.</summary>
/// <param name="NetworkId">Its network.</param>
/// <param name="Address">The address.</param>
/// <param name="Holder">The task that may still use it, and has been told to stop; null if it is free.</param>
internal sealed record WantedAddress(string NetworkId, IPAddress Address, SwarmTask? Holder);

/// <summary>Which live task holds which address, and which addresses a successor can hope for.</summary>
internal sealed class TaskAddresses(NetworkAllocator networks)
{
    // The addresses are in CIDR form.
    private readonly Dictionary<(string NetworkId, string Address), string> _holders = [];

    /// <summary>Whether a task may get an address that it asks for. A free one may still be kept for its owner.</summary>
    public static bool MayTake(StoreView view, SwarmTask task, Network network, IPAddress address) =>
        view.Features.All(feature => feature.MayTakeAddress(view, task, network, address));

    /// <summary>Follows a task, which is null while it is not live. An address that has passed to another task stays taken.</summary>
    public void Observe(SwarmTask? before, SwarmTask? after)
    {
        if (before is not null && after is not null && before.Networks.Equals(after.Networks))
        {
            return;
        }

        foreach (var key in KeysOf(after))
        {
            _holders[key] = after!.Id;
            networks.Find(key.NetworkId)?.TryReserve(key.Address);
        }

        foreach (var key in KeysOf(before).Except(KeysOf(after)))
        {
            if (_holders.GetValueOrDefault(key) == before!.Id)
            {
                _holders.Remove(key);
                networks.Release(key.NetworkId, key.Address);
            }
        }
    }

    /// <summary>At most one address of each family and network, and none that the task has already. A fixed one comes first.</summary>
    public List<WantedAddress> WantedBy(StoreView view, SwarmTask task, IEnumerable<string> networkIds)
    {
        if (view.Services.Get(task.ServiceId) is not { } service || !IdentityRules.KeepsAddresses(service))
        {
            return [];
        }

        var slot = Slot.Of(SlotKey.Of(task), view.TasksOfSlot(SlotKey.Of(task)));
        var kept = new SlotIdentity(IdentityRecords.Of(view, service), slot).Addresses;
        var fixedOnes = task.Slot == 1 ? IdentityRules.FixedAddressesOf(task.Spec) : [];
        List<WantedAddress> wanted = [];
        foreach (var pool in networkIds.Where(id => id != networks.IngressId).Select(networks.Find).OfType<NetworkAddresses>())
        {
            var attainable = fixedOnes.Where(address => MayTake(view, task, pool.Network, address))
                .Concat(networks.Wishes.On(pool.Network, kept))
                .Select(address => new WantedAddress(pool.Network.Id, address, HolderOf(view, slot, pool.Network, address)))
                .Where(one => one.Holder is { } holder ? IsWithinReach(holder, one.Address) : pool.IsFree(one.Address));
            wanted.AddRange(attainable.DistinctBy(one => one.Address.AddressFamily).Where(one => one.Holder?.Id != task.Id));
        }

        return wanted;

        // The tasks of a removed or updated service are told to stop a moment later.
        bool IsWithinReach(SwarmTask holder, IPAddress address) => holder.Id == task.Id || holder.DesiredState > TaskState.Complete
            || (holder.ServiceId.Length > 0 && view.Services.Get(holder.ServiceId) is null)
            || view.Features.Any(feature => feature.IsGivingAddressUp(view, holder, address));
    }

    /// <summary>The address in CIDR form, if the pool has it down for this holder; otherwise null.</summary>
    public string? HeldBy(WantedAddress wanted) => KeysOf(wanted.Holder)
        .FirstOrDefault(key => Is(key, wanted.NetworkId, wanted.Address) && _holders.GetValueOrDefault(key) == wanted.Holder!.Id).Address;

    private static IEnumerable<(string NetworkId, string Address)> KeysOf(SwarmTask? task) => task is not { Networks.Count: > 0 } ? []
        : task.Networks.SelectMany(attachment => attachment.Addresses, (attachment, address) => (attachment.Network.Id, address));

    private static bool Is((string NetworkId, string Address) key, string networkId, IPAddress address) =>
        key.NetworkId == networkId && IdentityRules.AddressOf(key.Address).Equals(address);

    private SwarmTask? HolderOf(StoreView view, Slot slot, Network network, IPAddress address)
    {
        foreach (var subnet in network.Ipam.Configs.Select(config => IPNetwork.Parse(config.Subnet)))
        {
            if (_holders.TryGetValue((network.Id, $"{address}/{subnet.PrefixLength}"), out var id))
            {
                return view.Tasks.Get(id);
            }
        }

        // The pool takes an address back when its task is declared ended, although that may still run.
        var last = slot.Tasks.FindLast(task => KeysOf(task).Any(key => Is(key, network.Id, address)));
        return last is not null && HolderFates.IsOnlyDeclaredEnded(last) ? last : null;
    }
}
