using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>Differences of the host's table as they are carried out, first all <see cref="Writes"/>, then all <see cref="Deletions"/>, and what they mean for clients. Pure.</summary>
internal sealed class ServiceChanges
{
    /// <summary><c>Old</c> is what is replaced.</summary>
    public List<(ServiceKey Key, ServiceValue Value, ServiceValue? Old)> Writes { get; } = [];

    public List<ServiceKey> Deletions { get; } = [];

    /// <summary>Virtual addresses that take new flows and did not.</summary>
    public HashSet<Address> Served { get; } = [];

    /// <summary>Those that no longer do.</summary>
    public HashSet<Address> Unserved { get; } = [];

    public int Count => Writes.Count + Deletions.Count;

    public static ServiceChanges Of(IEnumerable<Difference<ServiceEntry>> differences)
    {
        var changes = new ServiceChanges();
        foreach (Difference<ServiceEntry> difference in differences)
        {
            (ServiceKey key, ServiceValue value) = difference.Entry;
            if (difference.IsUnexpected)
            {
                changes.Deletions.Add(key);
            }
            else
            {
                changes.Writes.Add((key, value, difference.Observed?.Value));
            }

            bool isServed = difference.Wanted?.Serves == true;
            if (isServed != (difference.Observed?.Serves == true))
            {
                (isServed ? changes.Served : changes.Unserved).Add(key.Vip);
            }
        }

        return changes;
    }
}
