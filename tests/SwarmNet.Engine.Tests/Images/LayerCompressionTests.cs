using System.IO.Compression;
using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Tests.Images;

public sealed class LayerCompressionTests
{
    [TestCase(0, 1024)]
    [TestCase(2 << 20, 0)]
    [TestCase(1_500_000, 1_700_000)]
    [TestCase(900_000, 2_000_000)]
    public void A_layer_comes_back_whole_and_is_about_as_small_as_with_plain_gzip(int randomBytes, int textBytes)
    {
        var layer = new byte[randomBytes + textBytes];
        new Random(1).NextBytes(layer.AsSpan(0, randomBytes));
        for (var i = 0; i < textBytes; i++)
        {
            layer[randomBytes + i] = "a line of text that repeats\n"u8[i % 28];
        }

        using MemoryStream packed = new(), plain = new(), unpacked = new();
        LayerCompression.Copy(new MemoryStream(layer), packed, CancellationToken.None);
        using (var gzip = new GZipStream(plain, CompressionLevel.Optimal, leaveOpen: true))
        {
            gzip.Write(layer);
        }

        Assert.That(packed.Length, Is.LessThan((plain.Length * 1.02) + 100));
        packed.Position = 0;
        using var reader = new GZipStream(packed, CompressionMode.Decompress);
        reader.CopyTo(unpacked);
        Assert.That(unpacked.ToArray().AsSpan().SequenceEqual(layer));
    }
}
