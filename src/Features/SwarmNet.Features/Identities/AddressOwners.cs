using System.Net;
using SwarmNet.Manager.Identities;

namespace SwarmNet.Features.Identities;

/// <summary>
/// A fixed address belongs to the stack that named it first, for as long as one of its services names it, stopped or not. A service of
/// another stack has it in <c>Service.YieldedAddresses</c>. Pure.
/// </summary>
internal static class AddressOwners
{
    /// <summary>The service by which a stack owns the address; null if none does.</summary>
    public static Service? Of(StoreView view, Network network, IPAddress address)
    {
        var claimants = view.Services.All.Where(service => Claims(view, service, network, address));

        // An earlier leader marks no service, so several stacks may claim the address. Its clients know the one that has had it.
        return claimants.OrderByDescending(service => IsUsing(view, service, address))
            .ThenByDescending(service => HasUsed(view, service, address)).ThenBy(service => service.Meta.CreatedAt).FirstOrDefault();
    }

    /// <summary>The owner, unless it is of the specification's own stack.</summary>
    public static Service? OtherThan(StoreView view, ServiceSpec spec, Network network, IPAddress address) =>
        Of(view, network, address) is { } owner && !AreOfOneStack(owner.Spec, spec) ? owner : null;

    /// <summary>The service's fixed addresses that other stacks own.</summary>
    public static List<string> OfOthers(StoreView view, Service service) =>
    [
        .. from address in IdentityRules.FixedAddressesOf(service)
           where NetworksWith(view, service.Spec, address).Any(network => OtherThan(view, service.Spec, network, address) is not null)
           select address.ToString(),
    ];

    /// <summary>Lets a service own the addresses that it has yielded, if their owners have given them up since.</summary>
    public static void TakeFree(StoreView view, Service service)
    {
        if (service.YieldedAddresses.Count > 0)
        {
            service.YieldedAddresses.Except(OfOthers(view, service)).ToList().ForEach(free => service.YieldedAddresses.Remove(free));
        }
    }

    /// <summary>Whether a task may get an address that it asks for, if that is free.</summary>
    public static bool MayTake(StoreView view, SwarmTask task, Network network, IPAddress address)
    {
        if (view.Services.Get(task.ServiceId) is not { } service)
        {
            // A standalone container keeps an address that it had before a service came to name it.
            return Of(view, network, address) is not { } owner || !HasUsed(view, owner, address);
        }

        if (IsSharedWithOriginal(view, service.Spec, network) || service.YieldedAddresses.Contains(address.ToString()))
        {
            return false;
        }

        return OtherThan(view, service.Spec, network, address) is null;
    }

    /// <summary>On a network that is not its own, the address that a staging copy's files fix is the original's.</summary>
    public static bool IsSharedWithOriginal(StoreView view, ServiceSpec spec, Network network) => StackOf(spec) is { } stack
        && network.Spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel) != stack
        && IdentityRecords.OfStack(view, stack).Any(record => record.IsCopy);

    /// <summary>A service without a stack is its own.</summary>
    public static bool AreOfOneStack(ServiceSpec one, ServiceSpec other) =>
        one.Annotations.Name == other.Annotations.Name || (StackOf(one) is { } stack && stack == StackOf(other));

    private static string? StackOf(ServiceSpec spec) => spec.Annotations.Labels.GetValueOrDefault(StoreView.StackLabel);

    private static bool Claims(StoreView view, Service service, Network network, IPAddress address) =>
        IdentityRules.FixedAddressesOf(service).Contains(address) && !service.YieldedAddresses.Contains(address.ToString())
        && NetworkRules.Attachments(service.Spec).Any(attachment => attachment.Target == network.Id)
        && !IsSharedWithOriginal(view, service.Spec, network);

    private static IEnumerable<Network> NetworksWith(StoreView view, ServiceSpec spec, IPAddress address) =>
        from attachment in NetworkRules.Attachments(spec)
        let network = view.Networks.Get(attachment.Target)
        where (network?.Ipam ?? network?.Spec.Ipam)?.Configs
            .Any(config => IPNetwork.TryParse(config.Subnet, out var subnet) && subnet.Contains(address)) == true
        select network;

    private static bool IsUsing(StoreView view, Service service, IPAddress address) => view.TasksOfService(service.Id)
        .Where(task => !task.IsFinished()).SelectMany(task => task.Networks).SelectMany(attachment => attachment.Addresses)
        .Any(cidr => IdentityRules.AddressOf(cidr).Equals(address));

    private static bool HasUsed(StoreView view, Service service, IPAddress address) => ServiceIdentities.Current(view, service).Replicas
        .SelectMany(replica => replica.Addresses).Any(kept => IdentityRules.AddressOf(kept.Address).Equals(address));
}
