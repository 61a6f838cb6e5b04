using System.Numerics;

namespace SwarmNet.Overlay.Policy;

/// <summary>The union of ranges of ports, in a form that is the same for equal sets. Immutable.</summary>
internal sealed class PortSet
{
    private readonly List<PolicyPorts> _ranges = [];

    /// <exception cref="ArgumentException">A range is impossible.</exception>
    public PortSet(IEnumerable<PolicyPorts> ports)
    {
        // All traffic comes first, and includes the rest.
        foreach (PolicyPorts range in ports.OrderBy(static range => (range.Protocol, range.First)))
        {
            if (range != default && (range.Protocol is not (6 or 17 or 132) || range.First > range.Last))
            {
                throw new ArgumentException($"{range} is no range of TCP, UDP or SCTP ports.", nameof(ports));
            }

            if (_ranges is [.., var last] && last.Protocol == range.Protocol && range.First <= last.Last + 1)
            {
                _ranges[^1] = last with { Last = Math.Max(last.Last, range.Last) };
            }
            else if (_ranges is not [{ Protocol: 0 }])
            {
                _ranges.Add(range);
            }
        }

        Id = PolicyMaps.IdOf(string.Concat(_ranges.Select(static range => $"\0{range.Protocol} {range.First} {range.Last}").Prepend("\0")));
    }

    /// <summary>An identity that no workload has.</summary>
    public long Id { get; }

    /// <summary>Aligned blocks of 2^Bits ports, each of which is a prefix of the port's bits. Protocol 0 is all traffic.</summary>
    public IEnumerable<(byte Protocol, ushort First, int Bits)> Blocks()
    {
        foreach (PolicyPorts range in _ranges)
        {
            for (int port = range.First, bits; port <= range.Last; port += 1 << bits)
            {
                bits = Math.Min(BitOperations.TrailingZeroCount(port), BitOperations.Log2((uint)(range.Last - port + 1)));
                yield return (range.Protocol, (ushort)port, bits);
            }
        }
    }
}
