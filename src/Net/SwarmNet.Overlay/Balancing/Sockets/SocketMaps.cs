using SwarmNet.Bpf;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>What the programs and this process share. A change of a layout needs other names.</summary>
internal sealed class SocketMaps : IDisposable
{
    private const int MaxNamespaces = 16_384;
    private const int MaxFlows = 32_768;
    private const int MaxRemembered = 8_192;

    private readonly Dictionary<string, BpfObject> _byName = [];
    private readonly string? _folder;

    /// <summary>Opens those that are pinned in the folder, and makes the others.</summary>
    public SocketMaps(string? folder, int capacity)
    {
        _folder = folder;
        try
        {
            Clients = Open<ulong, ClientValue>("swarm_clients", BpfMapType.Hash, MaxNamespaces);
            Resolvers = Open<ulong, ResolverValue>("swarm_resolvers", BpfMapType.Hash, MaxNamespaces);
            Services = Open<ServiceKey, ServiceValue>("swarm_services", BpfMapType.Hash, capacity);
            Choices = Open<int, Choice>("swarm_choices", BpfMapType.SkStorage, 0);
            Streams = Open<int, StreamChoice>("swarm_streams", BpfMapType.Array, StreamChoice.Places);
            Flows = Open<FlowKey, FlowValue>("swarm_flows", BpfMapType.LruHash, MaxFlows);
            Remembered = Open<FlowKey, FlowValue>("swarm_affinity", BpfMapType.LruHash, MaxRemembered);

            // Each namespace is told once.
            Uncovered = BpfRingBuffer.Create(MaxNamespaces * 16, "swarm_uncovered");
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>By a namespace's cookie.</summary>
    public BpfMap<ulong, ClientValue> Clients { get; }

    /// <summary>Likewise.</summary>
    public BpfMap<ulong, ResolverValue> Resolvers { get; }

    public BpfMap<ServiceKey, ServiceValue> Services { get; }

    public BpfMap<int, Choice> Choices { get; }

    public BpfMap<int, StreamChoice> Streams { get; }

    /// <summary>Of sockets that send without connecting: two entries for each virtual address and port.</summary>
    public BpfMap<FlowKey, FlowValue> Flows { get; }

    /// <summary>Clients with affinity and a timeout.</summary>
    public BpfMap<FlowKey, FlowValue> Remembered { get; }

    /// <summary>Cookies of namespaces whose <see cref="ClientValue.HasUncovered"/> was set. Not pinned: the next process reads that.</summary>
    public BpfRingBuffer Uncovered { get; }

    /// <summary>Those that must outlive the process, by the names of their pins.</summary>
    public IReadOnlyDictionary<string, BpfObject> ByName => _byName;

    public void Dispose()
    {
        Uncovered?.Dispose();
        foreach (BpfObject map in _byName.Values)
        {
            map.Dispose();
        }
    }

    private BpfMap<TKey, TValue> Open<TKey, TValue>(string name, BpfMapType type, int capacity)
        where TKey : unmanaged
        where TValue : unmanaged
    {
        BpfMap<TKey, TValue> map = (_folder is null ? null : BpfMap.Find<TKey, TValue>(Path.Combine(_folder, name))) ?? BpfMap.Create<TKey, TValue>(type, capacity, name);
        _byName.Add(name, map);
        return map;
    }
}
