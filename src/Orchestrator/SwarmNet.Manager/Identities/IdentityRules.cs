using System.Net;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Orchestrators;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Identities;

/// <summary>Which services keep their host names and addresses. Pure.</summary>
internal static class IdentityRules
{
    public const int MaxFixedAddresses = 16;

    /// <summary>Whether the leader keeps a record of the service.</summary>
    public static bool IsRecorded(Service service) => service.AsksToKeepHostnames() || KeepsAddresses(service);

    public static bool KeepsHostnames(StoreView view, Service service) =>
        service.AsksToKeepHostnames() && !StartsFirst(service.Spec) && !IsOnHostNetwork(view, service.Spec);

    public static bool KeepsAddresses(Service service) => service.AsksToKeepAddresses() || FixedAddressesOf(service).Count > 0;

    /// <summary>Whether an update or a drain runs two tasks of one slot at a time.</summary>
    public static bool StartsFirst(ServiceSpec spec) =>
        spec.Update?.Order == UpdateConfig.Types.UpdateOrder.StartFirst || MoveLabels.IsStartFirst(spec);

    public static IReadOnlyList<IPAddress> FixedAddressesOf(Service? service) =>
        service is { JobStatus: null, Spec.Replicated: not null } ? FixedAddressesOf(service.Spec.Task) : [];

    /// <summary>An earlier release may have stored a malformed label, whose bad entries are left out.</summary>
    public static IReadOnlyList<IPAddress> FixedAddressesOf(TaskSpec? spec)
    {
        if (ServiceStates.FixedAddressList(spec) is not { } text)
        {
            return [];
        }

        var entries = text.Split(',', StringSplitOptions.TrimEntries).Take(MaxFixedAddresses);
        return [.. entries.Select(entry => IPAddress.TryParse(entry, out var address) ? address : null).OfType<IPAddress>()];
    }

    /// <summary>Nobody remembers an address on the ingress network, and nodes choose those on their local networks.</summary>
    public static bool HasKeptAddresses(Network network) => !NetworkRules.IsIngress(network) && !NetworkRules.IsNodeLocal(network);

    public static IPAddress AddressOf(string cidr) => IPAddress.Parse(cidr.Split('/')[0]);

    private static bool IsOnHostNetwork(StoreView view, ServiceSpec spec) =>
        NetworkRules.Attachments(spec).Any(attachment => view.Networks.Get(attachment.Target)?.Spec.DriverConfig?.Name == "host");
}
