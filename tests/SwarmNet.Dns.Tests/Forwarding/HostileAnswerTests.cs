using static SwarmNet.Dns.Forwarding.Message;

namespace SwarmNet.Dns.Forwarding;

public sealed class HostileAnswerTests
{
    [TestCase(500, true)]
    [TestCase(4000, false)]
    public void A_compression_bomb_costs_its_own_size(int records, bool isAccepted)
    {
        var name = string.Concat(Enumerable.Repeat("x.", 127));
        var bomb = Query(name, DnsType.PTR).Response([.. Enumerable.Repeat($"{name} 60 IN PTR {name}", records)]);
        Assert.That(StoredAnswer.Parse(bomb) is not null, Is.EqualTo(isAccepted));
        var least = Enumerable.Range(0, 3).Min(_ =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            StoredAnswer.Parse(bomb);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        });
        Assert.That(least, Is.LessThan(bomb.Length + 200));
    }

    [Test]
    public void A_TTL_with_its_top_bit_is_zero()
    {
        var response = Query().Response([A()]);
        response[^10] = 0x80;
        Assert.That(StoredAnswer.Parse(response)!.Ttl, Is.Zero);
    }

    [Test]
    public void A_damaged_answer_is_rejected_or_passed_on_well_formed()
    {
        var (random, exchange, query, accepted) = (new Random(TestSeed.Next()), new DnsExchange(1), Query(), 0);
        var sound = query.Response(["w.test. 60 IN CNAME a.test.", A(1), A(2), A(3), "a.test. 1 IN MX 1 w.test.", Soa]);
        for (var i = 0; i < 50_000; i++)
        {
            var damaged = sound.ToArray();
            for (var changes = random.Next(1, 4); changes > 0; changes--)
            {
                // Not the question: such an answer matches no query.
                damaged[random.Next(8) == 0 ? random.Next(6, 12) : random.Next(24, damaged.Length)] = (byte)random.Next(random.Next(2) == 0 ? 8 : 256);
            }

            exchange.Begin(query.AsQuery, default, DnsTransport.Udp, 1232, []);
            accepted += StoredAnswer.Parse(damaged)?.WriteTo(exchange, (0, 60), rotates: true) is true ? 1 : 0;
            if (StoredAnswer.Parse(exchange.Finish().Span) is null)
            {
                Assert.Fail(Convert.ToHexString(damaged));
            }
        }

        Assert.That(accepted, Is.InRange(5000, 45_000));
    }
}
