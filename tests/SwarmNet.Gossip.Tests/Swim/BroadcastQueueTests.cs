using System.Text;
using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tests.Swim;

public sealed class BroadcastQueueTests
{
    [Test]
    public void The_least_transmitted_go_first_and_a_subject_has_one_message()
    {
        BroadcastQueue queue = new(10);
        queue.Add("a", "a"u8);
        queue.Add(null, "b"u8);
        queue.Add(null, "long"u8);
        Assert.That(Fill(queue, 1).Text + Fill(queue, 1).Text, Is.EqualTo("ba"));
        queue.Add("a", "A"u8);
        Assert.That((Fill(queue, 9).Text, Fill(queue, 9).Text, queue.Count), Is.EqualTo(("Alongb", "Along", 0)));
    }

    [Test]
    public void A_full_queue_drops_the_most_transmitted()
    {
        BroadcastQueue queue = new(2);
        queue.Add("a", "a"u8);
        queue.Add("b", "b"u8);
        Fill(queue, 1);
        queue.Add("c", "c"u8);
        Assert.That((Fill(queue, 9).Text, queue.TransmissionsOf("b") is null), Is.EqualTo(("ca", true)));
    }

    [Test]
    public void A_packet_looks_at_little_more_than_it_takes()
    {
        BroadcastQueue queue = new(100_000);
        Enumerable.Range(0, 100_000).ToList().ForEach(subject => queue.Add(subject, "xy"u8));
        Assert.That(Fill(queue, 21).Offers, Is.InRange(10, 20));
    }

    private static Packet Fill(BroadcastQueue queue, int room)
    {
        Packet packet = new(room, "", 0);
        queue.Fill(ref packet, limit: 2);
        return packet;
    }

    private record struct Packet(int Room, string Text, int Offers) : IMessageSink
    {
        public bool TryAdd(scoped ReadOnlySpan<byte> message)
        {
            var fits = Text.Length + message.Length <= Room;
            (Text, Offers) = (fits ? Text + Encoding.ASCII.GetString(message) : Text, Offers + 1);
            return fits;
        }
    }
}
