using System.Net;

namespace SwarmNet.Manager.Allocator;

/// <summary>
/// Subnets of a swarm, of one family: which ranges are taken, and the lowest free one of the given size in some pools.
/// </summary>
internal sealed class SubnetPool
{
    // Disjoint, by first address.
    private readonly SortedList<UInt128, UInt128> _lastByFirst = [];

    /// <summary>Takes a subnet as given; false when it meets one that is taken.</summary>
    public bool TryReserve(IPNetwork subnet)
    {
        var (first, last) = AddressNumber.Bounds(subnet);
        return IsFree(subnet) && _lastByFirst.TryAdd(first, last);
    }

    public bool IsFree(IPNetwork subnet)
    {
        var (first, last) = AddressNumber.Bounds(subnet);
        foreach (var (takenFirst, takenLast) in _lastByFirst)
        {
            if (first <= takenLast && takenFirst <= last)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Takes the lowest free subnet of a size that meets none of <paramref name="avoided"/>; null when the pools have none.</summary>
    public IPNetwork? TryAllocate(IReadOnlyList<IPNetwork> pools, int subnetSize, params IEnumerable<IPNetwork> avoided)
    {
        var obstacles = _lastByFirst.Select(static taken => (First: taken.Key, Last: taken.Value)).Concat(avoided.Select(AddressNumber.Bounds)).OrderBy(static range => range.First).ToList();
        foreach (var pool in pools)
        {
            var family = pool.BaseAddress.AddressFamily;
            var (candidate, poolLast) = AddressNumber.Bounds(pool);
            // Last address relative to the first, which a size would not be: that of ::/0 is no number of 128 bits.
            var span = (UInt128.One << (AddressNumber.Bits(family) - subnetSize)) - 1;
            var isWithin = true;
            foreach (var (takenFirst, takenLast) in obstacles)
            {
                if (candidate + span < takenFirst)
                {
                    break;
                }

                if (takenLast >= candidate)
                {
                    // Past the taken range, rounded up to the next subnet boundary.
                    isWithin = (takenLast | span) < poolLast;
                    if (!isWithin)
                    {
                        break;
                    }

                    candidate = (takenLast | span) + 1;
                }
            }

            if (isWithin && poolLast - candidate >= span)
            {
                _lastByFirst.Add(candidate, candidate + span);
                return new IPNetwork(AddressNumber.ToAddress(candidate, family), subnetSize);
            }
        }

        return null;
    }

    public void Release(IPNetwork subnet) => _lastByFirst.Remove(AddressNumber.Bounds(subnet).First);
}
