using System.Net;
using SwarmNet.Manager.Identities;

namespace SwarmNet.Features.Identities;

/// <summary>Stores the names and addresses that come with data from elsewhere: from Docker Compose, or from an archive.</summary>
internal static class GivenIdentities
{
    private const int MaxBytes = 64 << 10;

    /// <summary>Replaces a service's record. Its next tasks get these names, whatever the present ones have.</summary>
    /// <param name="transaction">Is written to.</param>
    /// <param name="given">The record, with its stack.</param>
    /// <param name="isOnlyIfUnknown">A service that the swarm has had keeps its own names.</param>
    public static ServiceIdentity Store(StoreTransaction transaction, ServiceIdentity given, bool isOnlyIfUnknown)
    {
        var view = transaction.View;
        var known = view.Services.FindByName(given.Service) is { } service && IdentityRecords.StackOf(service) == given.Stack
            ? ServiceIdentities.Current(view, service)
            : IdentityRecords.Find(view, given.Stack, given.Service);
        if (known is not null && isOnlyIfUnknown)
        {
            return known;
        }

        var record = new ServiceIdentity(given) { GivenAt = transaction.Now };
        if (known is not null)
        {
            Complete(record, known);
        }

        // The new record must not be the one that goes.
        ServiceIdentities.DropSurplus(transaction);
        IdentityRecords.Put(transaction, record);
        return record;
    }

    /// <exception cref="ApiException">The leader could not have made this record.</exception>
    public static void Check(ServiceIdentity given)
    {
        var name = Wording.Plain(given.Service);
        if (given.Replicas.Count > IdentityRecords.MaxReplicas || given.CalculateSize() > MaxBytes)
        {
            var limit = $"{IdentityRecords.MaxReplicas} replicas and {Wording.Bytes(MaxBytes)}";
            throw new ApiException(400, $"the identity of {name} is too large: it has at most {limit}");
        }

        if (given.Replicas.Any(replica => replica.Hostname.Length > 0 && !ReplicaNames.IsShortId(replica.Hostname)))
        {
            throw new ApiException(400, $"a kept host name of {name} must be {ReplicaNames.HostnameLength} hexadecimal digits");
        }

        if (given.Replicas.SelectMany(replica => replica.Addresses).Concat(given.Vips).Any(one => !IPNetwork.TryParse(one.Address, out _)))
        {
            throw new ApiException(400, $"a kept address of {name} must be in CIDR notation");
        }
    }

    /// <summary>Clients know the present VIPs, and replicas that are not given keep what they have.</summary>
    private static void Complete(ServiceIdentity record, ServiceIdentity known)
    {
        if (known.Vips.Count > 0)
        {
            record.Vips.Clear();
            record.Vips.AddRange(known.Vips);
        }

        var given = record.Replicas.Select(replica => (replica.Slot, replica.NodeId)).ToList();
        record.Replicas.AddRange(
            known.Replicas.ExceptBy(given, replica => (replica.Slot, replica.NodeId)).Take(IdentityRecords.MaxReplicas - given.Count));
    }
}
