using System.Net;
using System.Text;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests;

public class MessageTests
{
    private static readonly Member s_member = new("bob"u8) { Address = MemberAddress.From(IPEndPoint.Parse("10.0.0.7:7946")), Incarnation = 2, ProtocolVersion = new(1, 5, 2) };

    [Test]
    public void Known_bytes()
    {
        var buffer = new byte[MessageWriter.MaxBytes];
        Assert.That(Convert.ToHexString(MessageWriter.Ack(buffer, 300)), Is.EqualTo($"0281A5{Hex("SeqNo")}CD012C"));
        Assert.That(Convert.ToHexString(MessageWriter.Ping(buffer, 1, new byte[40])), Is.EqualTo($"0082A4{Hex("Node")}DA0028{new string('0', 80)}A5{Hex("SeqNo")}01"), "raw16, never str8");
        Assert.That(Convert.ToHexString(MessageWriter.Alive(buffer, s_member)), Is.EqualTo(
            $"0486A4{Hex("Addr")}A40A000007AB{Hex("Incarnation")}02A4{Hex("Meta")}A0A4{Hex("Node")}A3{Hex("bob")}A4{Hex("Port")}CD1F0AA3{Hex("Vsn")}A6010502000000"));
    }

    [Test]
    public void Every_message_comes_back()
    {
        var buffer = new byte[MessageWriter.MaxBytes];
        var fields = Read(MessageWriter.IndirectPing(buffer, 70_000, s_member, wantsNack: true));
        Assert.That((fields.SeqNo, Text(fields.Node), MemberAddress.Read(fields.Target, fields.Port)!.Value, fields.Nack), Is.EqualTo((70_000u, "bob", s_member.Address, true)));
        Assert.That(Read(MessageWriter.Nack(buffer, uint.MaxValue)).SeqNo, Is.EqualTo(uint.MaxValue));
        fields = Read(MessageWriter.Accusation(buffer, MessageType.Dead, s_member, "judge"u8));
        Assert.That((fields.Incarnation, Text(fields.Node), Text(fields.From)), Is.EqualTo((2u, "bob", "judge")));
        fields = Read(MessageWriter.PushPull([], new byte[77], isJoin: true).Span[..^77]);
        Assert.That((fields.UserStateLen, fields.Join), Is.EqualTo((77, true)));
        Assert.That(Text(Read(MessageWriter.Error("no").Span).Error), Is.EqualTo("no"));
    }

    [TestCase("81A55365714E6F05", 5u, Description = "fixint")]
    [TestCase("81A55365714E6FCC05", 5u, Description = "u8")]
    [TestCase("81A55365714E6FD10080", 128u, Description = "i16, as newer codecs write int fields")]
    [TestCase("81A55365714E6FCF0000000000000005", 5u, Description = "u64")]
    [TestCase("82A3666F6F93010203A55365714E6F05", 5u, Description = "an unknown key with an array")]
    [TestCase("81D9055365714E6F05", 5u, Description = "str8 key")]
    public void Any_integer_form_any_order_and_unknown_keys_are_read(string hex, uint expected)
    {
        MsgPackReader reader = new(Convert.FromHexString(hex));
        Assert.That(MessageFields.TryRead(ref reader, out MessageFields fields));
        Assert.That(fields.SeqNo, Is.EqualTo(expected));
    }

    [TestCase("81A55365714E6FD1FF80", Description = "negative")]
    [TestCase("81A55365714E6FCF0000000100000000", Description = "beyond u32")]
    [TestCase("81A55365714E6F", Description = "cut off")]
    [TestCase("85A55365714E6F01", Description = "fewer entries than said")]
    [TestCase("81A55365714E6FA0", Description = "a string for a number")]
    [TestCase("01", Description = "no map")]
    [TestCase("", Description = "nothing")]
    public void Bad_bytes_are_refused(string hex)
    {
        MsgPackReader reader = new(Convert.FromHexString(hex));
        Assert.That(MessageFields.TryRead(ref reader, out _), Is.False);
    }

    [Test]
    public void Encoding_and_decoding_ping_and_ack_allocates_nothing()
    {
        byte[] buffer = new byte[512];
        long least = long.MaxValue;
        for (int round = 0; round < 5; round++)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (uint i = 0; i < 2000; i++)
            {
                Read(MessageWriter.Ping(buffer, i, "3f2a77b01c9d"u8));
                Read(MessageWriter.Ack(buffer, i));
            }

            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.That(least, Is.Zero);
    }

    private static MessageFields Read(ReadOnlySpan<byte> message)
    {
        MsgPackReader reader = new(message[1..]);
        bool read = MessageFields.TryRead(ref reader, out MessageFields fields);
        if (!read || reader.Position != message.Length - 1)
        {
            throw new AssertionException("the message does not come back");
        }

        return fields;
    }

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes);

    private static string Hex(string text) => Convert.ToHexString(Encoding.ASCII.GetBytes(text));
}
