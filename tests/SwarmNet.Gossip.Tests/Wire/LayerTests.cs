using System.Buffers;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests;

public class LayerTests
{
    private static readonly byte[] s_one = [.. Enumerable.Range(0, 16).Select(i => (byte)i)];
    private static readonly byte[] s_two = [.. Enumerable.Range(0, 32).Select(i => (byte)(i + 100))];
    private static readonly byte[] s_label = "pool"u8.ToArray();

    /// <summary>The usual check value of CRC-32 IEEE 802.3, big endian as memberlist writes it.</summary>
    [Test]
    public void A_checked_packet_is_type_check_and_message()
    {
        byte[] packet = Seal("123456789"u8, new(Keyring.Empty, []), crc: true);
        Assert.That(packet, Is.EqualTo((byte[])[12, 0xCB, 0xF4, 0x39, 0x26, .. "123456789"u8]));
    }

    [Test]
    public void Lzw_known_bytes()
    {
        // 9-bit codes, least significant bits first: clear 256, end 257.
        Assert.That(Encode([]), Is.EqualTo(new byte[] { 0x00, 0x03, 0x02 }));
        // clear, 'a' (97), 258 (= "aa", defined by itself), end
        Assert.That(Encode("aaa"u8), Is.EqualTo(Pack(256, 97, 258, 257)));
        Assert.That(TryDecode(Pack(97, 258, 257), 100, out byte[] decoded), "a leading clear is not demanded");
        Assert.That(decoded, Is.EqualTo("aaa"u8.ToArray()));
    }

    [Test]
    public void Lzw_round_trip_of_text_runs_and_noise_beyond_the_table_size()
    {
        int seed = TestSeed.Next();
        Random random = new(seed);
        foreach (int length in new[] { 0, 1, 2, 255, 256, 257, 4000, 20_000, 100_000 })
        {
            byte[] noise = new byte[length];
            random.NextBytes(noise);
            byte[] text = [.. Enumerable.Range(0, length).Select(i => (byte)"the quick brown fox "[(int)((long)i * i % 20)])];
            foreach (byte[] data in new[] { noise, text, new byte[length] })
            {
                byte[] encoded = Encode(data);
                Assert.That(TryDecode(encoded, length, out byte[] decoded), $"seed {seed}, {length} bytes");
                Assert.That(decoded.AsSpan().SequenceEqual(data), $"seed {seed}, {length} bytes");
                Assert.That(length == 0 || !TryDecode(encoded, length - 1, out _), "the limit holds");
            }
        }
    }

    [Test]
    public void Compound_splits_into_what_was_joined_and_a_cut_tail_is_dropped()
    {
        CompoundWriter writer = new(new byte[1000]);
        Assert.That(writer.TryAdd([1]) && writer.TryAdd([2, 2]) && !writer.TryAdd(new byte[1000]));
        var packet = writer.Finish();
        Assert.That(Convert.ToHexString(packet), Is.EqualTo("0702" + "00010002" + "01" + "0202"));
        CompoundReader whole = new(packet), cut = new(packet[..^1]);
        Assert.That(whole.TryRead(out var first) && first is [1] && whole.TryRead(out var second) && second is [2, 2]);
        Assert.That((cut.TryRead(out _), cut.TryRead(out _), new CompoundReader(packet[..4]).TryRead(out _)), Is.EqualTo((true, false, false)));
    }

    [Test]
    public void All_layers_come_off_packets_and_off_streams_at_every_split([Values] bool compress, [Values] bool crc, [Values(-1, 0, 1)] int encryption, [Values] bool label)
    {
        var message = MessageWriter.UserStream(new byte[300]).ToArray();
        Layers layers = new(encryption < 0 ? Keyring.Empty : new(s_one), label ? s_label : [], compress, (byte)Math.Abs(encryption));
        var packet = Seal(message, layers, crc);
        Assert.That(Open(packet, layers), Is.EqualTo(message));
        Assert.That(packet.Length < message.Length, Is.EqualTo(compress));
        Assert.That(Open(packet, layers with { Label = label ? [] : s_label }), Is.Null);
        packet[^1] ^= 1;
        Assert.That((!crc && encryption < 0) || Open(packet, layers) is null);

        var stream = StreamCodec.Seal(message, layers, isRequest: true);
        Assert.That(Enumerable.Range(0, stream.Length).Select(length => StreamCodec.Open(stream[..length], layers, true, out _)), Is.All.EqualTo(WireStatus.NeedsMore));
        Assert.That(StreamCodec.Open(stream, layers, true, out var opened), Is.EqualTo(WireStatus.Complete));
        Assert.That(opened.ToArray(), Is.EqualTo(message));
        Assert.That(StreamCodec.Open(stream, layers with { Keyring = new(s_two) }, true, out _), Is.EqualTo(encryption < 0 ? WireStatus.NotEncrypted : WireStatus.WrongKey));
    }

    [Test]
    public void Neighbouring_steps_towards_encryption_and_of_a_rotation_understand_each_other()
    {
        Keyring first = new(s_one), both = first.With(s_two), turned = both.WithPrimary(s_two);
        Layers[] steps =
        [
            new(Keyring.Empty, []), new(first, [], VerifyIncoming: false, VerifyOutgoing: false), new(first, [], VerifyIncoming: false),
            new(first, []), new(both, []), new(turned, []), new(turned.Without(s_one), []),
        ];
        bool Hears(int from, int to) => Open(Seal([8, 1], steps[from]), steps[to]) is [8, 1];
        Assert.That(Enumerable.Range(1, 6).Select(i => Hears(i, i - 1) && Hears(i - 1, i)), Is.All.True);
        Assert.That(new[] { Hears(1, 3), Hears(5, 3), Hears(4, 6) }, Is.All.False);
        Assert.That(() => first.Without(s_one), Throws.ArgumentException);
        Assert.That(() => first.WithPrimary(s_two), Throws.ArgumentException);
        Assert.That(() => new Keyring(new byte[15]), Throws.ArgumentException.With.Message.Contains("16, 24 or 32"));
    }

    [Test]
    public void Version_0_pads_to_whole_blocks()
    {
        Layers layers = new(new(s_one), [], EncryptionVersion: 0);
        var packet = Seal([8, 9, 9], layers);
        packet[0]++;
        Assert.That(Open(packet, layers), Is.EqualTo((byte[])[8, 9, 9, .. Enumerable.Repeat((byte)13, 13)]));
    }

    internal static byte[] Seal(ReadOnlySpan<byte> message, Layers layers, bool crc = false)
    {
        var packet = new byte[message.Length + layers.OverheadBytes];
        return packet[..PacketCodec.Seal(message, layers, crc, packet)];
    }

    internal static byte[]? Open(byte[] packet, Layers layers) =>
        PacketCodec.Open(packet, layers, new byte[2 * PacketCodec.MaxBytes], out var message) == WireStatus.Complete ? message.ToArray() : null;

    private static byte[] Encode(ReadOnlySpan<byte> data)
    {
        var codes = new byte[(2 * data.Length) + 8];
        Assert.That(Lzw.TryEncode(data, codes, out var length));
        return codes[..length];
    }

    private static bool TryDecode(byte[] codes, int limit, out byte[] data)
    {
        data = new byte[limit];
        var status = Lzw.Decode(codes, data, out var length);
        data = data[..length];
        return status == OperationStatus.Done;
    }

    private static byte[] Pack(params int[] codes)
    {
        System.Numerics.BigInteger bits = 0;
        for (int i = 0; i < codes.Length; i++)
        {
            bits |= (System.Numerics.BigInteger)codes[i] << (9 * i);
        }

        byte[] bytes = bits.ToByteArray(isUnsigned: true);
        Array.Resize(ref bytes, ((codes.Length * 9) + 7) / 8);
        return bytes;
    }
}
