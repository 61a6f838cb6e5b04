using SwarmNet.Agent.Network.Traffic;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Overlay.Counting;

namespace SwarmNet.Agent.Network;

public sealed class TrafficTests
{
    [Test]
    public void A_scan_of_ports_is_folded_and_no_connection_is_lost()
    {
        var busy = new TrafficEdge("a", "b", "tcp", 5432, 7);
        var edges = TrafficEdge.Merge([.. Enumerable.Range(1, 1000).Select(port => new TrafficEdge("a", "b", "tcp", (ushort)port, 1)), busy, busy]);
        Assert.That(edges, Has.Count.EqualTo(TrafficEdge.MaxPorts + 1).And.Contain(busy with { Connections = 14 }));
        Assert.That(edges.Sum(edge => edge.Connections), Is.EqualTo(1014));
        Assert.That(TrafficEdge.Merge(edges), Is.EqualTo(edges));
        Assert.That(TrafficEdge.Merge(Enumerable.Range(0, TrafficEdge.MaxEdges + 1).Select(n => busy with { From = $"{n}" })), Has.Count.EqualTo(TrafficEdge.MaxEdges));
    }

    // Of two processors 0.2 % are 4 s in 1,000.
    [TestCase(1, 500)]
    [TestCase(400, 11)]
    public async Task Who_asks_each_second_gets_as_many_counts_as_their_cost_allows(int costMilliseconds, int expected)
    {
        var (time, counts) = (new ManualTime(), 0);
        var sampler = new TrafficSampler(Count, 2, time);
        time.Advance(TimeSpan.FromHours(1));
        Assert.That(counts, Is.Zero);
        for (var i = 0; i < 1000; i++)
        {
            await sampler.ReadAsync(CancellationToken.None);
            time.Advance(TimeSpan.FromMilliseconds(1001));
        }

        Assert.That(counts, Is.EqualTo(expected));

        Task<(IReadOnlyList<TrafficEdge>, TimeSpan)> Count()
        {
            counts++;
            return Task.FromResult<(IReadOnlyList<TrafficEdge>, TimeSpan)>(([], TimeSpan.FromMilliseconds(costMilliseconds)));
        }
    }

    [Test]
    public void A_service_keeps_what_its_tasks_counted_and_ends_a_while_after_the_last()
    {
        var time = new ManualTime();
        var ledger = new ServiceLedger(time);
        EndpointCount? old = Of(100, 2);
        ledger.Add("unasked", "web", isAdopted: false, () => throw new InvalidOperationException("nobody collects"));
        ledger.Remove("unasked");
        ledger.Add("old", "web", isAdopted: true, () => old);
        Assert.That(ledger.Read()["web"], Is.EqualTo(Of(0, 2)));

        old = null;
        ledger.Add("new", "web", isAdopted: false, () => Of(3, 1));
        Assert.That(ledger.Read()["web"], Is.EqualTo(Of(3, 3)));

        old = Of(110, 5);
        ledger.Remove("old");
        time.Advance(2 * ServiceLedger.Linger);
        Assert.That(ledger.Read()["web"], Is.EqualTo(Of(13, 1)));

        ledger.Remove("new");
        Assert.That(ledger.Read()["web"], Is.EqualTo(Of(13, 0)));
        time.Advance(2 * ServiceLedger.Linger);
        Assert.That(ledger.Read(), Is.Empty);

        static EndpointCount Of(long all, long established) => new(all, all, all, all, all, all, established);
    }
}
