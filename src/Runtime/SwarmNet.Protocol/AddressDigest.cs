using System.Net;

namespace SwarmNet.Protocol;

/// <summary>The digest of <see cref="HeartbeatResponse.NetworkDigests"/>. It finds accidents, not forgeries.</summary>
public static class AddressDigest
{
    /// <summary>So many networks are answered in one heartbeat.</summary>
    public const int MaxNetworks = 1024;

    /// <summary>The sum of the distinct addresses' hashes, modulo 2^64: what two sets share does not show in the difference of their digests.</summary>
    public static ulong Of(IEnumerable<IPAddress> addresses) => addresses.Distinct().Aggregate(0UL, static (sum, address) => unchecked(sum + Hash(address)));

    private static ulong Hash(IPAddress address)
    {
        const ulong GoldenRatio = 0x9E3779B97F4A7C15;
        var hash = GoldenRatio;
        foreach (var part in address.GetAddressBytes())
        {
            hash = unchecked((hash ^ part) * GoldenRatio);
            hash = unchecked((hash ^ (hash >> 32)) * GoldenRatio);
        }

        return hash;
    }
}
