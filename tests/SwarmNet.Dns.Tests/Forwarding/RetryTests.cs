namespace SwarmNet.Dns.Forwarding;

/// <summary>The pure cores in simulated time, in milliseconds.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class RetryTests
{
    private const double Lost = double.PositiveInfinity;

    private readonly Random _random = new(1);
    private readonly ServerHealth[] _servers = [new(), new()];
    private readonly int[] _sent = [0, 0];
    private double _now;

    [TestCase(0.2, 4)]
    [TestCase(20, 48)]
    [TestCase(200, 480)]
    public void A_loss_costs_about_one_more_round_trip(double roundTrip, double p99)
    {
        var took = Many(() => _random.NextDouble() < 0.05 ? Lost : roundTrip * (1 + (_random.NextDouble() / 10)));
        Assert.That(took[9900], Is.LessThan(p99));
        Assert.That(took[^1], Is.LessThan(4000));
        Assert.That(_sent[0], Is.LessThan(10_700));
    }

    [Test]
    public void A_slow_server_is_asked_once([Values(50, 500, 1500)] double roundTrip)
    {
        Assert.That(Many(() => roundTrip)[^1], Is.EqualTo(roundTrip));
        Assert.That(_sent[0], Is.LessThan(10_010));
    }

    [Test]
    public void A_server_that_is_suddenly_late_for_all_gets_no_storm()
    {
        _servers[0].Heard(-1, 0);
        var plans = Enumerable.Range(0, 5000).Select(_ => new RetryPlan(_servers[..1], 0, 4000, _random.NextDouble())).ToList();
        var sent = Enumerable.Range(0, 4000).Select(now => plans.Sum(plan => now == 0 || now >= plan.WakeAt ? plan.Poll(now) : 0)).ToList();
        Assert.That((sent[0], sent[1..300].Sum(), sent[300..].Sum()), Is.EqualTo((5000, 100, 15_000)));
        Assert.That(sent[1..].Max(), Is.AtMost(100));
    }

    [Test]
    public void Silence_ends_with_the_budget()
    {
        Assert.That(Ask(true, () => Lost, () => Lost), Is.EqualTo((-1, 4000)));
        Assert.That(_sent[0], Is.InRange(4, 7));
        Assert.That(_sent[1], Is.EqualTo(3));
    }

    [Test]
    public void A_quick_denial_does_not_beat_a_healthy_first_server([Values(1, 250, 1900)] double roundTrip)
    {
        Ask(true, () => 1, () => 1);
        Assert.That(Ask(true, () => roundTrip, () => 1), Is.EqualTo((0, roundTrip)));
        Assert.That(_sent[1], Is.EqualTo(roundTrip < 300 ? 0 : 1));
    }

    [Test]
    public void A_first_server_that_answers_others_is_waited_for_to_the_end()
    {
        _servers[0].Heard(10, 11);
        Assert.That(Ask(true, () => Lost, () => 1), Is.EqualTo((1, 4000)));
    }

    [Test]
    public void A_dead_first_server_soon_costs_little_and_is_preferred_when_it_is_back()
    {
        Assert.That(Ask(false, () => Lost, () => 1).Took, Is.InRange(300, 451));
        Assert.That(new[] { true, true, true, false }.Select(denies => Ask(denies, () => Lost, () => 1)).ToList(), Is.EqualTo(new[] { (1, 2000), (1, 2000), (1, 200), (1, 1) }));
        Assert.That(new[] { Ask(true, () => 30, () => 1), Ask(false, () => 30, () => 1) }, Is.All.EqualTo((0, 30)));
    }

    [Test]
    public void Greedy_clients_settle_at_equal_shares_and_leave_room()
    {
        var (shares, held) = (new FairShares(1000), new Queue<uint>());
        for (var step = 0; step < 20_000; step++)
        {
            for (var client = 0u; client < 9; client++)
            {
                while (shares.TryTake(client))
                {
                    held.Enqueue(client);
                }
            }

            shares.Return(held.Dequeue());
        }

        Assert.That(held.CountBy(client => client).Select(one => one.Value), Has.Exactly(9).InRange(98, 102));
        Assert.That(shares.TryTake(99));
    }

    private List<double> Many(Func<double> delay) => [.. Enumerable.Range(0, 10_000).Select(_ => Ask(false, delay).Took).Order()];

    private (int Winner, double Took) Ask(bool secondDenies, params Func<double>[] delays)
    {
        var start = ++_now;
        var plan = new RetryPlan(_servers[..delays.Length], start, 4000, _random.NextDouble());
        var replies = new PriorityQueue<(int Server, double Sent), double>();
        for (var due = plan.Poll(_now); !plan.IsOver; due = plan.Poll(_now))
        {
            foreach (var server in Enumerable.Range(0, delays.Length).Where(server => (due & (1 << server)) != 0))
            {
                _sent[server]++;
                replies.Enqueue((server, _now), _now + delays[server]());
            }

            _now = plan.WakeAt;
            if (replies.TryPeek(out var reply, out var at) && at <= _now)
            {
                replies.Dequeue();
                _servers[reply.Server].Heard(reply.Sent, _now = at);
                plan.Answered(reply.Server, secondDenies && reply.Server == 1);
            }
        }

        return (plan.Winner ?? -1, Math.Round(_now - start, 3));
    }
}
