using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Ca;
using SwarmNet.EngineApi.Events;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Diagnostics;

internal sealed class NodeAndNameTests : WhyFixture
{
    [Test]
    public async Task A_problem_that_several_nodes_report_is_listed_once_for_all_of_them()
    {
        await CreateAsync(Specs.Replicated("web", 2));
        var problem = new NodeProblem { Subject = "target port 80/tcp", Text = "nothing listens there", ServiceIds = { Named("web").Id } };
        Swarm.Nodes.ForEach(one => Swarm.UpdateNode(one.Id, node => node.Description.Problems.Add(problem)));
        Assert.That(Ask.OfSwarm().Reasons.Select(reason => reason.Subject), Is.EqualTo(["nodes n1 and n2", "service web"]));
    }

    [Test]
    public void A_node_that_keeps_going_down_flaps_for_an_hour()
    {
        for (var i = 1; i <= 10; i++)
        {
            Swarm.UpdateNode("n1", node => NodeOutages.Begin(node, new() { DownAt = Swarm.Now.ToTimestamp(), Evidence = NodeOutage.Types.Evidence.GossipAlive }));
            Pass(2);
            Swarm.UpdateNode("n1", node => NodeOutages.End(node, Swarm.Now.ToTimestamp()));
            Assert.That(WhyNode(hoursLater: 0), Does.StartWith(i < 3 ? "ok" : "BAD"));
        }

        Assert.That(WhyNode(hoursLater: 0), Does.Contain("flaps: down at least 8 times").And.Contain("for 2 s: its heartbeats stopped, but its daemon still took part in gossip"));
        Assert.That(WhyNode(hoursLater: 1), Does.StartWith("ok"));
    }

    [Test]
    public void A_node_that_is_down_tells_of_those_that_went_with_it_and_of_its_certificate()
    {
        using var root = RootCa.Create(Swarm.Now);
        var pem = root.Sign(CertificateSigningRequest.Create().Pem.Span, new PeerIdentity("cluster", SwarmRoles.Worker, "n1"), TimeSpan.FromHours(2), Swarm.Now);
        Swarm.Nodes.ForEach(one => Swarm.UpdateNode(one.Id, node =>
        {
            (node.Status.State, node.Certificate) = (NodeState.Down, new() { Certificate_ = ByteString.CopyFrom(pem) });
            NodeOutages.Begin(node, new() { DownAt = Swarm.Now.ToTimestamp(), Evidence = NodeOutage.Types.Evidence.GossipLost });
        }));
        Assert.That(WhyNode(hoursLater: 1), Does.Contain("down for 60 min").And.Contain("n2 went down at the same time").And.Not.Contain("certificate"));
        Assert.That(WhyNode(hoursLater: 5), Does.Contain("its certificate expired 3 h ago"));
    }

    [Test]
    public void A_node_below_the_floor_is_named_only_while_it_is_down()
    {
        Swarm.UpdateNode("n1", node => Manager.Tests.Upgrades.Releases.Run(node, FeatureLevel.Floor - 1));
        Assert.That(WhyNode(hoursLater: 0), Does.StartWith("ok"));
        Swarm.UpdateNode("n1", node => node.Status.State = NodeState.Down);
        Assert.That(WhyNode(hoursLater: 0), Does.Contain("upgrade them together").And.Contain("install the managers' release on it"));
    }

    [Test]
    public void The_event_of_a_worker_that_goes_down_costs_the_same_however_many_go_with_it()
    {
        var few = BytesForAnEventAmong(2);
        Assert.That(BytesForAnEventAmong(500), Is.LessThan(few + 500));

        long BytesForAnEventAmong(int nodes)
        {
            var view = StoreView.Empty;
            for (var i = 0; i < nodes; i++)
            {
                var node = new Node(Specs.ReadyNode($"n{i}")) { Meta = new(), Status = { State = NodeState.Down } };
                NodeOutages.Begin(node, new() { DownAt = Swarm.Now.ToTimestamp(), Evidence = NodeOutage.Types.Evidence.GossipLost });
                view = view.Set(node);
            }

            var change = new StoreEvent(StoreEventKind.Updated, Specs.ReadyNode("n0"), view.Nodes.Get("n0"));
            var (events, stock) = (new TroubleEvents(), SwarmEvents.Of(change, Swarm.Now));
            Assert.That(events.Explain(stock, change, view, Swarm.Now)!.Attributes["reason"], Does.EndWith("contact with it too"));
            var before = GC.GetAllocatedBytesForCurrentThread();
            events.Explain(stock, change, view, Swarm.Now);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [TestCase("db", "web", "ok", "on back the answer is the VIP 10.0.")]
    [TestCase("_sql._tcp.SHOP_DB.back.", "web", "ok", "with 2 tasks behind it")]
    [TestCase("tasks.db", "web", "ok", "its tasks' own addresses: 10.0.")]
    [TestCase("db-2", "web", "ok", "its tasks' own addresses: 10.0.")]
    [TestCase("shop_queue", "web", "ok", "(dnsrr)")]
    [TestCase("queue", "web", "BAD", "ask for shop_queue")]
    [TestCase("store", "web", "BAD", "is a name of several services: shop_db, shop_queue")]
    [TestCase("idle", "web", "BAD", "swarm service scale idle=1")]
    [TestCase("db", "alone", "BAD", "shares no network with alone\n| alone is on no network with service discovery\n| shop_db is on back\n-> `swarm service update --network-add back alone`")]
    [TestCase("alone", "web", "BAD", "--network-add back alone")]
    [TestCase("shop_bd", "web", "BAD", "Did you mean \"shop_db\"?")]
    [TestCase("legacy", "alone", "ok", "resolves to 192.0.2.1")]
    [TestCase("example.org", "alone", "ok", "is forwarded to the name servers of the task's node")]
    [TestCase("example.org", "web", "BAD", "on internal networks only")]
    public async Task A_name_is_explained_from_where_it_is_asked(string name, string from, string verdict, string text)
    {
        var back = Swarm.AddNetwork("back");
        Swarm.Commit(t => t.Update(new Network(t.View.Networks.Get(back)) { Spec = { Internal = true } }));
        var (db, queue) = (Specs.Replicated("shop_db", 2, back), Specs.Replicated("shop_queue", 1, back));
        db.Task.Networks[0].Aliases.AddRange(["db", "store"]);
        queue.Task.Networks[0].Aliases.Add("store");
        await CreateAsync(db, spec => spec.Task.Container.Hostname = "db-{{.Task.Slot}}");
        await CreateAsync(queue, spec => spec.Endpoint.Mode = EndpointResolutionMode.Dnsrr);
        await CreateAsync(Specs.Replicated("web", 1, back));
        await CreateAsync(Specs.Replicated("idle", 0, back));
        await CreateAsync(Specs.Replicated("alone", 1), spec => spec.Task.Container.Hosts.Add("192.0.2.1 legacy"));
        Assert.That(Page(Ask.OfName(name, Named(from))), Does.StartWith(verdict).And.Contain(text));
    }

    private string WhyNode(int hoursLater) => Page(new Explainer(Swarm.View, Swarm.Now.AddHours(hoursLater)).Of(Swarm.View.Nodes.Get("n1")!));

    [Test]
    public void A_node_that_is_down_holds_up_a_root_rotation()
    {
        var cluster = Swarm.View.Cluster!.Clone();
        cluster.RootCa.RootRotation = new() { CaCert = new RootChange(null, DateTimeOffset.UtcNow).First(cluster.Spec.CaConfig).CaCert };
        Swarm.Commit(transaction => transaction.Update(cluster));
        Swarm.UpdateNode("n1", node => node.Status.State = NodeState.Down);
        Assert.That(Page(Ask.Of(Swarm.View.Nodes.Get("n1")!)), Does.Contain("the rotation of the root certificate is waiting for this node"));
    }
}
