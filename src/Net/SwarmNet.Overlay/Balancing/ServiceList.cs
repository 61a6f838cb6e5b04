using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace SwarmNet.Overlay.Balancing;

/// <summary>The services last set, to find what a new list changes. Not thread-safe.</summary>
internal sealed class ServiceList
{
    private readonly Dictionary<IPAddress, Known> _known = [];
    private readonly Dictionary<IPAddress, VirtualService> _changed = [];
    private readonly List<IPAddress> _removed = [];
    private ulong _comparisons;

    /// <summary>Services that the last comparison found new or changed.</summary>
    public IReadOnlyDictionary<IPAddress, VirtualService> Changed => _changed;

    /// <summary>Virtual addresses that the last comparison found gone.</summary>
    public IReadOnlyList<IPAddress> Removed => _removed;

    /// <summary>Those in force.</summary>
    public IEnumerable<VirtualService> All => _known.Values.Select(static known => known.Service);

    /// <summary>
    /// Checks a list and finds its differences from the known one; false = there is none. Allocates nothing then.
    /// </summary>
    /// <exception cref="ArgumentException">A service makes no sense, or is there twice.</exception>
    public bool Compare(IReadOnlyList<VirtualService> services)
    {
        _changed.Clear();
        _removed.Clear();
        _comparisons++;
        int found = 0;
        for (int i = 0; i < services.Count; i++)
        {
            VirtualService service = services[i];
            IPAddress vip = service.Vip;
            ref Known known = ref CollectionsMarshal.GetValueRefOrNullRef(_known, vip);
            bool isKnown = !Unsafe.IsNullRef(ref known);
            bool isTwice = isKnown && known.Comparison == _comparisons;
            if (isKnown && !isTwice)
            {
                known.Comparison = _comparisons;
                found++;
                if (AreSame(known.Service, service))
                {
                    continue;
                }
            }

            if (isTwice || !_changed.TryAdd(vip, service))
            {
                throw new ArgumentException($"The virtual address {service.Vip} is there twice.", nameof(services));
            }

            ServiceCheck.Check(service);
        }

        if (found < _known.Count)
        {
            foreach ((IPAddress vip, Known known) in _known)
            {
                if (known.Comparison != _comparisons)
                {
                    _removed.Add(vip);
                }
            }
        }

        return _changed.Count + _removed.Count > 0;
    }

    /// <summary>The same for some virtual addresses, whatever the others are.</summary>
    /// <param name="removed">Those that go, unless they are in <paramref name="set"/>.</param>
    /// <param name="set">New or changed services; of two with one address the last counts.</param>
    public bool Compare(ReadOnlySpan<IPAddress> removed, ReadOnlySpan<VirtualService> set)
    {
        _changed.Clear();
        _removed.Clear();
        _comparisons++;
        foreach (VirtualService service in set)
        {
            ref Known known = ref CollectionsMarshal.GetValueRefOrNullRef(_known, service.Vip);
            if (!Unsafe.IsNullRef(ref known))
            {
                known.Comparison = _comparisons;
                if (AreSame(known.Service, service))
                {
                    _changed.Remove(service.Vip);
                    continue;
                }
            }

            ServiceCheck.Check(service);
            _changed[service.Vip] = service;
        }

        foreach (IPAddress vip in removed)
        {
            if (_known.TryGetValue(vip, out Known known) && known.Comparison != _comparisons)
            {
                _removed.Add(vip);
            }
        }

        return _changed.Count + _removed.Count > 0;
    }

    /// <summary>What the last comparison found is in force now.</summary>
    public void Commit()
    {
        foreach ((IPAddress vip, VirtualService service) in _changed)
        {
            // The caller may go on using its list of backends.
            _known[vip] = new Known { Service = service with { Backends = [.. service.Backends] } };
        }

        foreach (IPAddress vip in _removed)
        {
            _known.Remove(vip);
        }
    }

    /// <summary>Forgets everything: the next list is compared with nothing.</summary>
    public void Clear() => _known.Clear();

    /// <summary>Whether two services are the same, backends in the same order.</summary>
    public static bool AreSame(VirtualService a, VirtualService b) =>
        AreSame(a.Vip, b.Vip) && a.Affinity == b.Affinity && a.Timeouts == b.Timeouts && AreSame(a.Backends, b.Backends);

    private static bool AreSame(IReadOnlyList<Backend> a, IReadOnlyList<Backend> b)
    {
        if (a.Count != b.Count)
        {
            return false;
        }

        for (int i = 0; i < a.Count; i++)
        {
            // Mostly it is the very object, which cannot have changed.
            Backend one = a[i];
            Backend other = b[i];
            if (!ReferenceEquals(one, other) && (one.Weight != other.Weight || !AreSame(one.Ip, other.Ip)))
            {
                return false;
            }
        }

        return true;
    }

    private static bool AreSame(IPAddress a, IPAddress b) => ReferenceEquals(a, b) || a.Equals(b);

    private struct Known
    {
        public VirtualService Service;

        /// <summary>The last comparison that came across it.</summary>
        public ulong Comparison;
    }
}
