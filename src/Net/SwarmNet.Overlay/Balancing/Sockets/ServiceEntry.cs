using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>An entry of the host's table. Members, slots and headers are its layers: at any moment a header counts only slots that are there, and a slot names a member.</summary>
internal readonly record struct ServiceEntry(ServiceKey Key, ServiceValue Value) : IEntry<ServiceEntry>
{
    public static IEqualityComparer<ServiceEntry> ByKey { get; } = EqualityComparer<ServiceEntry>.Create(static (a, b) => a.Key == b.Key, static entry => entry.Key.GetHashCode());

    public int Layer => Key.Slot switch { ServiceKey.Member => 0, ServiceKey.Header => 2, _ => 1 };

    /// <summary>Whether it is the header of a service that takes new flows.</summary>
    public bool Serves => Key.Slot == ServiceKey.Header && Value.Slots > 0;

    public static ServiceEntry Of(KeyValuePair<ServiceKey, ServiceValue> listed) => new(listed.Key, listed.Value);

    /// <summary>Whether they differ in nothing but what programs write.</summary>
    public bool Satisfies(ServiceEntry wanted) => Value.Check == wanted.Value.Check && Value.Data == wanted.Value.Data;
}
