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

    public FastPathMaps()
    {
        try
        {
            Endpoints = BpfMap.Create<Key, Endpoint>(BpfMapType.Hash, MaxEndpoints, "fast_endpoints");
            Routes = BpfMap.Create<Key, Route>(BpfMapType.Hash, MaxLeases, "fast_routes");
            Senders = BpfMap.Create<Key, ulong>(BpfMapType.Hash, MaxLeases, "fast_senders");
        }
        catch
        {
            Endpoints?.Dispose();
            Routes?.Dispose();
            throw;
        }
    }

    /// <summary>This host's endpoints, by VNI and MAC address. Only the process writes them.</summary>
    public BpfMap<Key, Endpoint> Endpoints { get; }

    /// <summary>How the kernel last sent a frame to a remote endpoint, by VNI and MAC address. Programs write them.</summary>
    public BpfMap<Key, Route> Routes { get; }

    /// <summary>Until when a tunnel end's packets count as accepted, by VNI and IPv4 address. Programs write them.</summary>
    public BpfMap<Key, ulong> Senders { get; }

    /// <summary>A VNI as the second word of a VXLAN header has it (RFC 7348 §5), read by a little-endian host.</summary>
    public static int OnWire(uint vni) => (int)BinaryPrimitives.ReverseEndianness(vni << 8);

    /// <summary>Makes room: removes the leases that ended more than a minute ago.</summary>
    public void RemoveExpired()
    {
        // The programs' clock is CLOCK_MONOTONIC, as is this one.
        ulong limit = (ulong)Math.Max(Environment.TickCount64 - 60_000, 0) * 1_000_000;
        foreach ((Key key, _) in Routes.ToList().Where(entry => entry.Value[0] < limit))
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
    }

    /// <summary>12 bytes: the VNI, then a MAC or IPv4 address as on the wire, padded with zeros.</summary>
    internal readonly record struct Key(int Vni, uint First, uint Rest)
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
    internal readonly record struct Endpoint(int Port, int Transit)
    {
        public const int PortOffset = 0;
        public const int TransitOffset = 4;
    }

    /// <summary>
    /// <code>
    ///  0  end of the lease, nanoseconds     8  largest frame that the kernel sent whole
    /// 10  outer Ethernet, EtherTypeIPv4, UDP and VXLAN headers        60  index of the uplink
    /// </code>
    /// </summary>
    [InlineArray(Length / sizeof(ulong))]
    internal struct Route
    {
        public const int Length = 64;
        public const int SizeOffset = 8;
        public const int HeadersOffset = 10;
        public const int LinkOffset = 60;

        private ulong _word;
    }
}
