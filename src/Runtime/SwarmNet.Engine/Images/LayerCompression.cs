using System.IO.Compression;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Compresses a layer as gzip members (RFC 1952, section 2.2) of 1 MiB. Archives, pictures and weights have no repeated strings, and zlib
/// is three times as fast on such a block if it does not search for them.
/// </summary>
internal static class LayerCompression
{
    private const int BlockBytes = 1 << 20;
    private const int SliceBytes = 2 << 10;
    private const int Slices = 16;

    // Programs become 1 % larger than at the default level 6, in a fifth less time.
    private static readonly ZLibCompressionOptions s_usual = new() { CompressionLevel = 4 };
    private static readonly ZLibCompressionOptions s_withoutSearch = new() { CompressionStrategy = ZLibCompressionStrategy.HuffmanOnly };

    public static void Copy(Stream content, Stream packed, CancellationToken cancellationToken)
    {
        var block = new byte[BlockBytes];
        while (content.ReadAtLeast(block, BlockBytes, throwOnEndOfStream: false) is > 0 and var count)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Write(block.AsSpan(0, count), packed, count < BlockBytes || HasRepetitions(block) ? s_usual : s_withoutSearch);
        }
    }

    private static bool HasRepetitions(byte[] block)
    {
        var sample = new byte[Slices * SliceBytes];
        for (var slice = 0; slice < Slices; slice++)
        {
            block.AsSpan(slice * (BlockBytes / Slices), SliceBytes).CopyTo(sample.AsSpan(slice * SliceBytes));
        }

        return SizeOf(sample, s_usual) < 0.99 * SizeOf(sample, s_withoutSearch);
    }

    private static long SizeOf(byte[] sample, ZLibCompressionOptions options)
    {
        using var packed = new MemoryStream(sample.Length);
        Write(sample, packed, options);
        return packed.Length;
    }

    private static void Write(ReadOnlySpan<byte> bytes, Stream packed, ZLibCompressionOptions options)
    {
        using var member = new GZipStream(packed, options, leaveOpen: true);
        member.Write(bytes);
    }
}
