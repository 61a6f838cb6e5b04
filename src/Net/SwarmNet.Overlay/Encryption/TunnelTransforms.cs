using System.Net;
using SwarmNet.Netlink.Xfrm;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Encryption;

/// <summary>
/// Which states and policies the tunnels of a host need, for its keys and the peers of its protected networks. What the kernel has not taken whole counts as
/// unknown: the next call reads it anew and tries again, also with the same keys and peers. Not thread-safe; its owner locks.
/// </summary>
/// <param name="localVtep">This host's tunnel end.</param>
/// <param name="port">UDP port of the tunnels.</param>
/// <param name="load">Reads what the kernel has of ours.</param>
/// <param name="execute">Makes changes in order, and throws at the first that the kernel refuses.</param>
internal sealed class TunnelTransforms(IPAddress localVtep, ushort port, Func<Entries<Transform>> load, Action<IReadOnlyList<Difference<Transform>>> execute)
{
    private readonly Dictionary<uint, HashSet<IPAddress>> _networks = [];
    private readonly HashSet<IPAddress> _formerPeers = [];
    private IReadOnlyList<TunnelKey> _keys = [];

    // What the kernel has; null until all that was wanted of it is in force.
    private Entries<Transform>? _current;

    /// <inheritdoc cref="TunnelEncryptionOptions.AdvertisedVtep"/>
    public IPAddress? AdvertisedVtep { get; init; }

    /// <summary>Whether there is any protected network.</summary>
    public bool HasNetworks => _networks.Count > 0;

    public bool Has(uint vni) => _networks.ContainsKey(vni);

    /// <summary>A protected network, without peers.</summary>
    public void Add(uint vni) => _networks.Add(vni, []);

    /// <summary>The keys from here on; none change nothing.</summary>
    public void SetKeys(IReadOnlyList<TunnelKey> keys)
    {
        if (keys.Count > 0 && !(keys.SequenceEqual(_keys) && _current is not null))
        {
            _keys = [.. keys];
            Apply();
        }
    }

    /// <summary>The tunnel ends of a network's other hosts.</summary>
    /// <returns>Number of states and policies that changed.</returns>
    public int SetPeers(uint vni, IEnumerable<IPAddress> vteps)
    {
        HashSet<IPAddress> before = _networks[vni];
        HashSet<IPAddress> peers = [.. vteps.Where(vtep => !vtep.Equals(localVtep) && vtep.AddressFamily == localVtep.AddressFamily)];
        if (peers.SetEquals(before) && _current is not null)
        {
            return 0;
        }

        _formerPeers.UnionWith(before);
        _networks[vni] = peers;
        return Apply();
    }

    /// <summary>Forgets a network and the peers of no other. When the kernel refuses, the network stays known, so that the next repair does it. Idempotent.</summary>
    public void Remove(uint vni)
    {
        if (!_networks.TryGetValue(vni, out HashSet<IPAddress>? peers))
        {
            return;
        }

        _formerPeers.UnionWith(peers);
        _networks[vni] = [];
        if (_formerPeers.Count > 0)
        {
            Apply();
        }

        _networks.Remove(vni);
    }

    /// <summary>Compares the kernel with what is wanted, and puts right what differs.</summary>
    /// <param name="isComplete">Whether whatever else is ours there may go: no network of an earlier process is still to be taken up.</param>
    /// <param name="inspectOnly">Only say it.</param>
    public IReadOnlyList<Repair> Repair(bool isComplete, bool inspectOnly)
    {
        var repairs = new List<Repair>();
        _current = null;
        Apply(isComplete, repairs, inspectOnly);
        return repairs;
    }

    /// <summary>Removes all states and policies, also those of an earlier process. Keys stay known.</summary>
    public void Clear()
    {
        _networks.Clear();
        _formerPeers.Clear();
        _current = null;
        execute(load().DifferencesFrom([]));
    }

    private int Apply(bool isComplete = false, List<Repair>? repairs = null, bool inspectOnly = false)
    {
        if (_keys.Count == 0)
        {
            return 0;
        }

        HashSet<IPAddress> peers = [.. _networks.Values.SelectMany(static vteps => vteps)];
        Entries<Transform> current = _current ?? load();
        var table = new ManagedEntries<Transform>(
            () => Transforms.Wanted(localVtep, port, _keys, peers, AdvertisedVtep), () => current, execute)
        {
            Ignores = difference => difference.IsUnexpected && Stays(difference.Entry),
            Words = static difference => difference is { Observed.IsWorn: true, IsUnexpected: false }
                ? new Repair($"{difference.Entry}", "was close to its last sequence number")
                : difference.ToRepair(),
        };
        _current = null; // unknown until the kernel has taken all of it
        IReadOnlyList<Difference<Transform>> changes = table.Reconcile(inspectOnly);
        repairs?.AddRange(table.Describe(changes));
        if (!inspectOnly)
        {
            current.Apply(changes);
            _current = current;
            _formerPeers.Clear();
        }

        return changes.Count;

        // What is not needed may be spare, or of a network of an earlier process that is still to be taken up.
        bool Stays(Transform transform) => transform.State is { } state
            ? (peers.Contains(state.Destination) && Transforms.IsSpare(state, localVtep, _keys, AdvertisedVtep))
                || (!isComplete && !IsOver(state.Source) && !IsOver(state.Destination) && IsKeyed(state))
            : !isComplete && !IsOver(transform.Policy!.Selector.Destination.BaseAddress);
        bool IsOver(IPAddress address) => peers.Contains(address) || _formerPeers.Contains(address);
        bool IsKeyed(XfrmStateSpec state) => _keys.Any(key => state.Aead.Key.Span.StartsWith(key.Secret));
    }
}
