using System.Runtime.InteropServices;
using System.Text;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Bench.Load;

/// <summary>Reads a link's settings by the requests of linux/ethtool.h, which need no privileges.</summary>
internal static class Ethtool
{
    private const int SiocEthtool = 0x8946;
    private const uint GetSettings = 0x01, GetStrings = 0x1b, GetFeatures = 0x3a;
    private const uint FeatureNames = 4;
    private const int NameBytes = 32;

    // Linux 7 has two blocks of 32 features.
    private const int MaxBlocks = 8;

    private static readonly string[] s_offloads =
    [
        "rx-checksum", "tx-tcp-segmentation", "tx-generic-segmentation", "rx-gro",
        "tx-udp_tnl-segmentation", "tx-udp_tnl-csum-segmentation",
    ];

    /// <summary>In Mbit/s; 0 if the driver does not tell.</summary>
    public static int Speed(string link)
    {
        // struct ethtool_cmd has the halves of the speed in its fourth and eighth word. SPEED_UNKNOWN is -1.
        var words = new uint[11];
        words[0] = GetSettings;
        return TryRequest(link, words) ? Math.Max(0, (int)((words[3] & 0xffff) | (words[7] << 16))) : 0;
    }

    /// <summary>Whether the offloads that matter for TCP and VXLAN are on, by their names in <c>ethtool -k</c>; null if unknown.</summary>
    public static Dictionary<string, bool>? Offloads(string link)
    {
        if (ActiveFeatures(link) is not { } active)
        {
            return null;
        }

        var offloads = s_offloads.ToDictionary(name => name, active.Contains);
        offloads["tx-checksumming"] = active.Exists(name => name.StartsWith("tx-checksum-ip", StringComparison.Ordinal));
        return offloads;
    }

    private static List<string>? ActiveFeatures(string link)
    {
        // struct ethtool_gfeatures: the number of blocks, and for each the words available, requested, active and never_changed.
        uint[] features = [GetFeatures, MaxBlocks, .. new uint[4 * MaxBlocks]];
        if (!TryRequest(link, features) || features[1] > MaxBlocks)
        {
            return null;
        }

        // struct ethtool_gstrings: the kernel writes the number of names, and then all of them.
        uint[] strings = [GetStrings, FeatureNames, 0, .. new uint[MaxBlocks * 32 * NameBytes / sizeof(uint)]];
        if (!TryRequest(link, strings))
        {
            return null;
        }

        var active = new List<string>();
        var names = MemoryMarshal.AsBytes(strings.AsSpan(3));
        for (var bit = 0; bit < strings[2]; bit++)
        {
            var activeWord = features[2 + (4 * (bit / 32)) + 2];
            if ((activeWord & (1u << (bit % 32))) != 0)
            {
                active.Add(Encoding.ASCII.GetString(names.Slice(bit * NameBytes, NameBytes)).TrimEnd('\0'));
            }
        }

        return active;
    }

    private static unsafe bool TryRequest(string link, uint[] words)
    {
        // struct ifreq: a name of 16 bytes, and a union of 24 that starts with the pointer.
        var request = stackalloc ulong[5] { 0, 0, 0, 0, 0 };
        if (!Encoding.UTF8.TryGetBytes(link, new Span<byte>(request, 15), out _))
        {
            return false;
        }

        using var socket = FileDescriptor.OpenSocket(AF_INET, SOCK_DGRAM, 0);
        fixed (uint* data = words)
        {
            request[2] = (ulong)data;
            return ioctl(socket.Number, SiocEthtool, request) == 0;
        }
    }
}
