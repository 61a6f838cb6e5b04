using System.Net;
using System.Net.Sockets;

namespace SwarmNet.Dns;

/// <summary>Tests a client against <see cref="DnsForwarderOptions.Clients"/> without an allocation.</summary>
internal sealed class ClientFilter(IEnumerable<IPNetwork> networks)
{
    private const int MappedPrefixLength = 96;

    private readonly (UInt128 Prefix, UInt128 Mask)[] _prefixes = [.. networks.Select(PrefixOf)];

    public bool Admits(DnsPeer client)
    {
        foreach ((UInt128 prefix, UInt128 mask) in _prefixes)
        {
            if ((client.Address & mask) == prefix)
            {
                return true;
            }
        }

        return false;
    }

    private static (UInt128 Prefix, UInt128 Mask) PrefixOf(IPNetwork network)
    {
        int length = network.PrefixLength + (network.BaseAddress.AddressFamily == AddressFamily.InterNetwork ? MappedPrefixLength : 0);
        UInt128 mask = length == 0 ? UInt128.Zero : UInt128.MaxValue << (128 - length);
        return (DnsPeer.From(new IPEndPoint(network.BaseAddress, 0)).Address & mask, mask);
    }
}
