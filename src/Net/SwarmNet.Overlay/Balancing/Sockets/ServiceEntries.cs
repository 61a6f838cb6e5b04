namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>A service as entries of the table, and back. Pure.</summary>
internal static class ServiceEntries
{
    /// <summary>As connection tracking keeps an answered flow.</summary>
    public const uint DefaultUdpSeconds = 120;

    /// <summary>Weights whose sum is larger are rounded; with affinity there are always so many.</summary>
    private const int WideSlots = 1021;

    /// <summary>The same for the same backends in any order.</summary>
    public static ServiceEntry[] Of(ulong scope, VirtualService service)
    {
        var header = new ServiceKey(scope, Address.Of(service.Vip), ServiceKey.Header);
        var members = new SortedList<ulong, (Address Address, int Weight)>(service.Backends.Count);
        foreach (Backend backend in service.Backends)
        {
            var address = Address.Of(backend.Ip);
            members.TryAdd(IdOf(address), (address, backend.Weight));
        }

        WeightedTarget[] active = [.. members.Where(static member => member.Value.Weight > 0).Select(static member => new WeightedTarget(member.Key, member.Value.Weight))];
        ulong[] slots = service.Affinity is not null && active.Length > 1 ? ByClient(active) : InTurns(active);
        uint affinity = service.Affinity is null ? 0 : 1 + (uint)Math.Ceiling(service.Affinity.Timeout?.TotalSeconds ?? 0);
        uint udpSeconds = (uint?)service.Timeouts?.Udp?.TotalSeconds ?? DefaultUdpSeconds;
        return
        [
            .. members.Values.Select(member => new ServiceEntry(header with { Slot = ServiceKey.Member, Backend = member.Address }, new(header.Check, new((uint)member.Weight, 0, 0, 0)))),
            .. slots.Select((id, slot) => new ServiceEntry(header with { Slot = slot }, new(header.Check, members[id].Address))),
            new ServiceEntry(header, new(header.Check, new((uint)slots.Length, affinity, udpSeconds, 0))),
        ];
    }

    /// <summary>The service that an earlier process wrote, perhaps in part; null when its header is not among them.</summary>
    public static VirtualService? ToService(ServiceEntry[] entries)
    {
        int at = Array.FindIndex(entries, static entry => entry.Key.Slot == ServiceKey.Header);
        if (at < 0)
        {
            return null;
        }

        (ServiceKey key, ServiceValue header) = entries[at];
        Backend[] backends = [.. entries.Where(static entry => entry.Key.Slot == ServiceKey.Member).Select(static entry => new Backend(entry.Key.Backend.ToIPAddress(), (int)entry.Value.Weight))];
        return new VirtualService(key.Vip.ToIPAddress(), backends)
        {
            Affinity = header.Affinity == 0 ? null : new ClientAffinity { Timeout = TimeSpan.FromSeconds(header.Affinity - 1) },
            Timeouts = header.UdpSeconds is 0 or DefaultUdpSeconds ? null : new FlowTimeouts { Udp = TimeSpan.FromSeconds(header.UdpSeconds) },
        };
    }

    /// <summary>Whether the service takes new flows.</summary>
    public static bool IsServed(ServiceEntry[] entries) => Array.Exists(entries, static entry => entry.Serves);

    private static ulong IdOf(Address address) => SlotAssigner.Mix((((ulong)address.Word0 << 32) | address.Word1) ^ SlotAssigner.Mix(((ulong)address.Word2 << 32) | address.Word3));

    private static ulong[] ByClient(WeightedTarget[] targets)
    {
        ulong[] slots = new ulong[WideSlots];
        HashedSlots.Assign(slots, targets);
        return slots;
    }

    /// <summary>Each as often as its weight says, in lowest terms, and evenly spaced.</summary>
    private static ulong[] InTurns(WeightedTarget[] targets)
    {
        int unit = 0;
        long sum = 0;
        foreach (WeightedTarget target in targets)
        {
            sum += target.Weight;
            for (int rest = target.Weight; rest > 0;)
            {
                (unit, rest) = (rest, unit % rest);
            }
        }

        double scale = Math.Min(1.0 / unit, (double)Math.Max(WideSlots, targets.Length) / sum);
        List<(double Place, ulong Id)> turns = [];
        foreach (WeightedTarget target in targets)
        {
            int count = Math.Max(1, (int)Math.Round(target.Weight * scale));
            for (int turn = 0; turn < count; turn++)
            {
                turns.Add(((turn + 0.5) / count, target.Id));
            }
        }

        turns.Sort();
        return [.. turns.Select(static turn => turn.Id)];
    }
}
