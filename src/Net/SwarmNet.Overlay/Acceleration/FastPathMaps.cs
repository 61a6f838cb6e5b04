using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using SwarmNet.Bpf;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>The tables of a <see cref="FastPath"/>, shared by all networks of a host. What does not fit takes the kernel's path.</summary>
internal sealed class FastPathMaps : IDisposable
{
    public const int MaxEndpoints = 8192;
    public const int MaxLeases = 16_384;

    // The indexes of Counters that follow those of FastPathMiss: packets that took the fast path, frames that were left to the kernel
    // for lack of a lease, and those of them that reached the uplink.
    public const int Fast = (int)FastPathMiss.Length + 1, Stamped = Fast + 1, Learned = Stamped + 1;

    public FastPathMaps()
    {
        try
        {
            Endpoints = BpfMap.Create<Key, Endpoint>(BpfMapType.Hash, MaxEndpoints, "fast_endpoints");
            Routes = BpfMap.Create<Key, Route>(BpfMapType.Hash, MaxLeases, "fast_routes");
            Senders = BpfMap.Create<Key, ulong>(BpfMapType.Hash, MaxLeases, "fast_senders");
            Counters = BpfCounters.Create(Learned + 1, "fast_counters");
            Flows = new FlowTable();
        }
        catch
        {
            Endpoints?.Dispose();
            Routes?.Dispose();
            Senders?.Dispose();
            Counters?.Dispose();
            throw;
        }
    }

    /// <summary>This host's endpoints, by VNI and MAC address. Only the process writes them.</summary>
    public BpfMap<Key, Endpoint> Endpoints { get; }

    /// <summary>How the kernel last sent a frame to a remote endpoint, by VNI and MAC address. Programs write them.</summary>
    public BpfMap<Key, Route> Routes { get; }

    /// <summary>Until when a tunnel end's packets count as accepted, by VNI and IPv4 address. Programs write them.</summary>
    public BpfMap<Key, ulong> Senders { get; }

    public BpfCounters Counters { get; }

    public FlowTable Flows { get; }

    /// <summary>A VNI as the second word of a VXLAN header has it (RFC 7348 §5), read by a little-endian host.</summary>
    public static uint OnWire(uint vni) => BinaryPrimitives.ReverseEndianness(vni << 8);

    public FastPathStatistics ReadStatistics()
    {
        Dictionary<FastPathMiss, ulong> misses = Enum.GetValues<FastPathMiss>().ToDictionary(miss => miss, miss => Counters[(int)miss]);

        // A buffer that the kernel segments before the uplink is stamped once and learned from several times.
        ulong stamped = Counters[Stamped], learned = Math.Min(stamped, Counters[Learned]);
        misses[FastPathMiss.Lease] += learned;
        misses[FastPathMiss.OtherLink] += stamped - learned;
        return new(Counters[Fast], misses);
    }

    /// <summary>Makes room: removes the leases that ended more than a minute ago.</summary>
    /// <remarks>The programs' clock is CLOCK_MONOTONIC, as is this one.</remarks>
    public void RemoveExpired() => RemoveLeases((ulong)Math.Max(Environment.TickCount64 - 60_000, 0) * 1_000_000);

    /// <summary>Removes the leases that end before a time, in nanoseconds.</summary>
    public void RemoveLeases(ulong limit)
    {
        foreach ((Key key, _) in Routes.ToList().Where(entry => entry.Value.LeaseEnd < limit))
        {
            Routes.Remove(key);
        }

        foreach ((Key key, _) in Senders.ToList().Where(entry => entry.Value < limit))
        {
            Senders.Remove(key);
        }
    }

    public void Dispose()
    {
        Endpoints.Dispose();
        Routes.Dispose();
        Senders.Dispose();
        Counters.Dispose();
        Flows.Dispose();
    }

    /// <summary>12 bytes: the VNI, then a MAC or IPv4 address as on the wire, padded with zeros.</summary>
    internal readonly record struct Key(uint Vni, uint First, uint Rest)
    {
        public static Key Of(uint vni, MacAddress mac)
        {
            Span<byte> bytes = stackalloc byte[8];
            mac.WriteTo(bytes);
            return new(OnWire(vni), BitConverter.ToUInt32(bytes), BitConverter.ToUInt32(bytes[4..]));
        }
    }

    /// <param name="Port">Index of the endpoint's port in its network's namespace.</param>
    /// <param name="Transit">Index of the network's transit link in the host's namespace; 0 if the kernel must decapsulate.</param>
    internal readonly record struct Endpoint(int Port, int Transit);

    /// <param name="LeaseEnd">CLOCK_MONOTONIC, in nanoseconds.</param>
    /// <param name="LargestFrame">The size of the frame that the kernel sent in one piece.</param>
    /// <param name="Headers">Their identification is that of the next packet.</param>
    /// <param name="Uplink">The index of the link that the kernel sent it by.</param>
    internal readonly record struct Route(ulong LeaseEnd, ushort LargestFrame, OuterHeaders Headers, int Uplink);

    /// <summary>The start of a <see cref="TunnelFrame"/>.</summary>
    [InlineArray(TunnelFrame.Overhead)]
    internal struct OuterHeaders
    {
        private byte _byte;
    }
}
