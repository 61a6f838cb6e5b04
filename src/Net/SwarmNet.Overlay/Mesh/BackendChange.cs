namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// The difference between two lists of published ports in which only backends come, go or change their weight. That is what a task's
/// start or stop does, and a mesh applies it without touching its other ports. Pure.
/// </summary>
internal sealed class BackendChange
{
    private BackendChange(PublishedPort[] ports) => Ports = ports;

    /// <summary>All ports afterwards. They share no list with the caller.</summary>
    public PublishedPort[] Ports { get; }

    /// <summary>The ports that differ, as they were.</summary>
    public List<PublishedPort> Before { get; } = [];

    /// <summary>The same ports as they will be.</summary>
    public List<PublishedPort> After { get; } = [];

    /// <summary>Null when the lists are the same, or differ in more than that.</summary>
    public static BackendChange? Between(PublishedPort[]? before, IReadOnlyList<PublishedPort> after)
    {
        if (before?.Length != after.Count)
        {
            return null;
        }

        var change = new BackendChange([.. before]);
        for (int i = 0; i < before.Length; i++)
        {
            if (MeshWishes.AreSame(before[i], after[i]))
            {
                continue;
            }

            if (!DifferOnlyInPlainBackends(before[i], after[i]))
            {
                return null;
            }

            change.Before.Add(before[i]);
            change.After.Add(change.Ports[i] = MeshWishes.Copy(after[i]));
        }

        return change.After.Count > 0 ? change : null;
    }

    /// <summary>The addresses of those backends of the changed ports that count, and did not before.</summary>
    public HashSet<uint> FindArrived(Func<PublishedPort, PortBackend, bool> counts) =>
        [.. AddressesOf(After, counts).Except(AddressesOf(Before, counts))];

    /// <summary>The addresses that counted for a changed port, and now count for no port at all.</summary>
    public HashSet<uint> FindDeparted(Func<PublishedPort, PortBackend, bool> counts)
    {
        HashSet<uint> departed = [.. AddressesOf(Before, counts).Except(AddressesOf(After, counts))];
        departed.ExceptWith(departed.Count == 0 ? [] : AddressesOf(Ports, counts));
        return departed;
    }

    private static IEnumerable<uint> AddressesOf(IReadOnlyList<PublishedPort> ports, Func<PublishedPort, PortBackend, bool> counts)
    {
        foreach (PublishedPort port in ports)
        {
            for (int i = 0; i < port.Backends.Count; i++)
            {
                if (counts(port, port.Backends[i]))
                {
                    yield return port.Backends[i].Ip.ToUInt32();
                }
            }
        }
    }

    /// <summary>A port's first and last backend, source translation and a path's MTU all change more than the balancer's maps.</summary>
    private static bool DifferOnlyInPlainBackends(PublishedPort before, PublishedPort after) =>
        before.Backends.Count > 0 && after.Backends.Count > 0
        && MeshWishes.AreSame(before with { Backends = after.Backends }, after)
        && before.Backends.Where(IsSpecial).SequenceEqual(after.Backends.Where(IsSpecial));

    private static bool IsSpecial(PortBackend backend) => backend.TranslatesSource || backend.PathMtu != 0;
}
