using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Ca;
using SwarmNet.Features.DeadNodes;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Manager.History;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Upgrades;
using SwarmNet.Protocol;
using Evidence = SwarmNet.Protocol.NodeOutage.Types.Evidence;

namespace SwarmNet.Features.Tests.Diagnostics.Remedies;

/// <summary>The advice for nodes, followed in the simulation. The node in trouble is n2.</summary>
internal sealed class NodeRemedyTests : SimulatedOperator
{
    private Node N2 => Swarm.View.Nodes.Get("n2")!;

    private Explanation WhyN2 => Ask.Of(N2);

    private List<Finding> Doctor =>
    [
        .. NodeFindings.Of(
            [.. Swarm.View.Nodes.All.Select((node, i) => new ExaminedNode(node, i))],
            new Dictionary<string, string?>(), repair: false, Swarm.Now),
        .. CertificateFindings.OfRoot(Swarm.View, Swarm.Now),
    ];

    [SetUp]
    public void Upgrade() => Swarm.Nodes.ForEach(sim => Swarm.UpdateNode(sim.Id, node => Releases.Run(node, FeatureLevel.Current)));

    [TestCase("left", "NodeReasons: swarm node rm")]
    [TestCase("rotation", "NodeReasons: swarm node rm")]
    [TestCase("migration", "MigrationFeature: swarm node rm --force")]
    [TestCase("doctor", "NodeFindings: swarm node rm")]
    [TestCase("doctor rotation", "CertificateFindings: swarm node rm")]
    public async Task A_node_that_is_gone_is_removed(string story, string kind)
    {
        if (story.Contains("rotation", StringComparison.Ordinal))
        {
            UseRoot(TimeSpan.Zero);
            await RunAsync("swarm", "ca", "--rotate");
        }

        Down("n2", story == "left" ? Evidence.Left : Evidence.HostSilent);
        Swarm.UpdateNode("n2", node => node.Migration = story == "migration" ? new() { Target = NodeMigration.Types.Target.Docker } : null);
        await (story.StartsWith("doctor", StringComparison.Ordinal)
            ? FollowAsync(Doctor.Where(finding => story == "doctor" || finding.Check == "certificate"), kind)
            : FollowAsync(WhyN2, kind));
        Assert.That(Page(Ask.OfSwarm()), Does.StartWith("ok"));
        Assert.That(Doctor, Is.Empty);
    }

    [Test]
    public async Task A_fenced_task_starts_elsewhere()
    {
        Swarm.UpdateNode("n1", node => node.Spec.Availability = NodeAvailability.Pause);
        await CreateAsync(Specs.Replicated("db", 1), spec => spec.Task.Container.Labels["swarmnet.fence-after"] = "10m");
        Swarm.UpdateNode("n1", node => node.Spec.Availability = NodeAvailability.Active);
        Down("n2");
        Pass(10);
        await FollowAsync(Ask.Of(Named("db")), "FencingFeature: swarm node rm");
        Pass(60);
        Assert.That(Why("db"), Does.StartWith("ok 1/1"));
    }

    [Test]
    public async Task An_unreachable_manager_is_demoted()
    {
        foreach (var id in (string[])["n1", "n2", Swarm.AddNode("n3").Id])
        {
            var reachability = id == "n2" ? Reachability.Unreachable : Reachability.Reachable;
            Swarm.UpdateNode(id, node => (node.Role, node.Spec.DesiredRole, node.ManagerStatus) =
                (NodeRole.Manager, NodeRole.Manager, new() { RaftId = id[1], Reachability = reachability }));
        }

        await FollowAsync(WhyN2, "NodeReasons: swarm node demote");
        Assert.That(N2.Spec.DesiredRole, Is.EqualTo(NodeRole.Worker));
    }

    [TestCase("manager", "192.0.2.2", true)]
    [TestCase("worker", "192.0.2.2", true)]
    [TestCase("manager", "192.0.2.9", false)]
    public void The_entry_of_a_wiped_manager_is_named(string role, string address, bool isCertain)
    {
        Rejoin(role, address);
        Down("n2");
        Swarm.UpdateNode("n2", node => node.ManagerStatus.Reachability = Reachability.Unreachable);
        var page = WhyLookup.Explain(Swarm.View, Ask, "host", "");
        Assert.That(page.Reasons[0].Text, Does.StartWith($"the entry n2 {(isCertain ? "is" : "may be")} left over from host"));
        Assert.That(page.Reasons[0].Remedies.Select(one => one.Command), Is.EqualTo(["swarm node demote n2", "swarm node rm n2"]));
        Assert.That(Page(page).Contains("check the power", StringComparison.Ordinal), Is.Not.EqualTo(isCertain));
        Assert.That(Page(Ask.Of(Swarm.View.Nodes.Get("n3")!)), Does.StartWith("ok").And.Contain("swarm node demote n2"));
    }

    [TestCase("manager", "192.0.2.2", true)]
    [TestCase("manager", "192.0.2.9", false)]
    [TestCase("worker", "192.0.2.2", false)]
    public void A_manager_that_looks_alive_is_left_over_only_if_another_has_its_port(string role, string address, bool isLeftOver)
    {
        Rejoin(role, address);
        Assert.That(FormerEntry.Of(N2, Swarm.View.Nodes.All) is not null, Is.EqualTo(isLeftOver));
        Assert.That(FormerEntry.Of(Swarm.View.Nodes.Get("n3")!, Swarm.View.Nodes.All), Is.Null);
    }

    [Test]
    public async Task A_flapping_node_is_drained_and_later_active_again()
    {
        await CreateAsync(Specs.Replicated("web", 2));
        Outages(Evidence.GossipAlive);
        await FollowAsync(WhyN2, "NodeReasons: swarm node update --availability", "NodeReasons: swarm update --dispatcher-heartbeat");
        Assert.That(Swarm.Running(Named("web").Id).Select(task => task.NodeId), Is.EqualTo(["n1", "n1"]));
        Assert.That(Swarm.View.Cluster!.Spec.Dispatcher.HeartbeatPeriod.Seconds, Is.EqualTo(15));

        await FollowAsync(new Explainer(Swarm.View, Swarm.Now.AddHours(2)).Of(N2), "NodeReasons: swarm node update --availability");
        Assert.That(N2.Spec.Availability, Is.EqualTo(NodeAvailability.Active));
    }

    [Test]
    public void Orderly_reboots_are_no_flapping()
    {
        Outages(Evidence.ShutDown);
        Assert.That(Page(WhyN2), Does.StartWith("ok"));
    }

    [Test]
    public async Task A_dead_node_is_kept()
    {
        await ClusterAsync(spec => spec.Annotations.Labels["swarmnet.remove-dead-nodes"] = "2m");
        Down("n2");
        Pass(1);
        await FollowAsync(WhyN2, "DeadNodesFeature: swarm node update --label-add");
        Pass(200);
        Assert.That(Swarm.View.Nodes.Count, Is.EqualTo(2));
    }

    [Test]
    public async Task A_node_of_many_that_went_down_together_is_removed()
    {
        await ClusterAsync(spec => spec.Annotations.Labels["swarmnet.remove-dead-nodes"] = "1m");
        Array.ForEach(["n2", Swarm.AddNode().Id, Swarm.AddNode().Id], id => Down(id));
        Pass(100);
        await FollowAsync(WhyN2, "RemovalBrake: swarm node rm");
        Assert.That(Swarm.View.Nodes.Get("n2"), Is.Null);
    }

    [Test]
    public async Task Blocked_certificates_expire_sooner()
    {
        await ClusterAsync(spec => spec.Annotations.Labels["swarmnet.remove-dead-nodes"] = "1m");
        var blocked = Enumerable.Range(0, RemovalBrake.MaxBlocked)
            .ToDictionary(i => $"{i:d25}", _ => new BlacklistedCertificate { Expiry = Swarm.Now.AddDays(1).ToTimestamp() });
        Swarm.Commit(t => t.Update(new Cluster(t.View.Cluster!) { BlacklistedCertificates = { blocked } }));
        Down("n2");
        Pass(70);
        await FollowAsync(WhyN2, "RemovalBrake: swarm update --cert-expiry");
        Assert.That(Swarm.View.Cluster!.Spec.CaConfig.NodeCertExpiry.ToTimeSpan(), Is.EqualTo(TimeSpan.FromDays(7)));
    }

    [Test]
    public async Task An_old_root_is_replaced()
    {
        UseRoot(TimeSpan.FromDays((20 * 365) - 30));
        await FollowAsync(Doctor, "CertificateFindings: swarm ca --rotate");
        Assert.That(Swarm.View.Cluster!.RootCa.RootRotation, Is.Not.Null);
    }

    [Test]
    public async Task A_card_stops_offloading_checksums()
    {
        await FollowAsync(Findings(), "PathFindings: ethtool");
        Assert.That(Findings(), Is.Empty);

        IEnumerable<Finding> Findings() => PathFindings.Of(
            [new NodePath(Examined("n2", "ens192"), Examined("n1", "eth0")) { Heard = new(0, 1500, WithoutOffload.Contains("ens192")) }],
            4789);

        ExaminedNode Examined(string id, string card) => new(Swarm.View.Nodes.Get(id)!, 0) { End = new("192.0.2.1", "", card, 1500, 1) };
    }

    [TestCase(91 + 30, "`swarm update --cert-grace 40d`")]
    [TestCase(200, "`swarm update --cert-grace 119d`")]
    [TestCase(450, "`swarm update --cert-grace 365d`")]
    [TestCase(500, "`swarm init --force-new-cluster`")]
    [TestCase(-1, "its certificate is valid only from")]
    [TestCase(-20, "the swarm's root certificate is valid only from")]
    public void No_certificate_makes_why_advise_leaving(int daysLater, string advice)
    {
        UseRoot(TimeSpan.FromDays(10));
        using var root = RootCa.Create(Swarm.Now);
        var identity = new PeerIdentity("cluster", SwarmRoles.Manager, "n2");
        var pem = root.Sign(CertificateSigningRequest.Create().Pem.Span, identity, TimeSpan.FromDays(90), Swarm.Now);
        Down("n2");
        Swarm.UpdateNode("n2", node => node.Certificate = new() { Certificate_ = ByteString.CopyFrom(pem) });
        Assert.That(
            Page(new Explainer(Swarm.View, Swarm.Now.AddDays(daysLater)).Of(N2)),
            Does.Contain(advice).And.Not.Contain("leave").And.Not.Contain("node rm").And.Not.Contain("heartbeats"));
    }

    [Test]
    public async Task Only_the_failures_of_a_task_use_up_its_restarts([Values("shutdown", "drain", "down")] string how)
    {
        Swarm.UpdateNode("n1", node => node.Spec.Availability = NodeAvailability.Pause);
        await CreateAsync(Specs.Replicated("web", 1), spec => spec.Task.Restart = new()
        {
            Condition = RestartPolicy.Types.Condition.RestartOnAny,
            MaxAttempts = 1,
        });
        End("web");
        foreach (var isAway in Enumerable.Repeat<bool[]>([true, false], 3).SelectMany(pair => pair))
        {
            Pass(20);
            Swarm.UpdateNode("n2", node => (node.Description.IsShuttingDown, node.Spec.Availability, node.Status.State) = (
                isAway && how == "shutdown",
                isAway && how == "drain" ? NodeAvailability.Drain : NodeAvailability.Active,
                isAway && how == "down" ? NodeState.Down : NodeState.Ready));
        }

        Pass(20);
        Assert.That(Why("web"), Does.StartWith("ok 1/1"));
        End("web");
        Pass(20);
        Assert.That(Why("web"), Does.Contain("the limit of --restart-max-attempts 1 is reached"));
    }

    /// <summary>Makes n2 a manager, and lets n3 join later under the same name.</summary>
    private void Rejoin(string role, string address)
    {
        Pass(1);
        Swarm.AddNode("n3");
        foreach (var (id, at) in new[] { ("n2", "192.0.2.2"), ("n3", address) })
        {
            Swarm.UpdateNode(id, node =>
            {
                (node.Description.Hostname, node.Status.Addr) = ("host", at);
                node.ManagerStatus = id == "n3" && role == "worker" ? null
                    : new() { RaftId = id[1], Addr = $"{at}:2377", Reachability = Reachability.Reachable };
            });
        }
    }

    private void Outages(Evidence evidence)
    {
        for (var i = 0; i < 3; i++)
        {
            Swarm.UpdateNode("n2", node =>
            {
                NodeOutages.Begin(node, new() { DownAt = Swarm.Now.ToTimestamp(), Evidence = evidence });
                NodeOutages.End(node, Swarm.Now.ToTimestamp());
            });
        }
    }

    private void Down(string id, Evidence evidence = Evidence.HostSilent)
    {
        Swarm.Nodes.Single(node => node.Id == id).Kill();
        Swarm.UpdateNode(id, node =>
        {
            (node.Status.State, node.Certificate) = (NodeState.Down, new() { Certificate_ = ByteString.CopyFromUtf8("unreadable") });
            NodeOutages.Begin(node, new() { DownAt = Swarm.Now.ToTimestamp(), Evidence = evidence });
        });
    }
}
