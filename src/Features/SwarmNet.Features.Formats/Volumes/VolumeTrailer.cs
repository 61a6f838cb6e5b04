using System.IO.Hashing;
using System.Text;

namespace SwarmNet.Features.Volumes;

/// <summary>The last block of a volume's export, which has its checksum.</summary>
internal static class VolumeTrailer
{
    private const int BlockBytes = 512;

    public static ReadOnlySpan<byte> Magic => "swarmnet-volume xxh128 "u8;

    /// <summary>The block that follows an archive with this checksum.</summary>
    public static byte[] Of(XxHash128 hash)
    {
        var block = new byte[BlockBytes];
        Magic.CopyTo(block);
        Encoding.ASCII.GetBytes(Convert.ToHexStringLower(hash.GetCurrentHash()) + "\n", block.AsSpan(Magic.Length));
        return block;
    }
}
