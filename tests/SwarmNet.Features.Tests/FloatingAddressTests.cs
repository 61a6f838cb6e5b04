using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Floating;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using Obstacle = SwarmNet.Protocol.FloatingReport.Types.Obstacle;

namespace SwarmNet.Features.Tests;

public sealed class FloatingAddressTests
{
    private const string Address = "192.0.2.10";

    private SimCluster _cluster = null!;

    private List<string> Candidates => [.. _cluster.View.Nodes.All.Where(node => node.FloatingPlan is not null).Select(node => node.Id)];

    private FloatingOutcome Outcome => FloatingOutcome.All(_cluster.View, _cluster.Now).Single();

    [SetUp]
    public void Start()
    {
        _cluster = new SimCluster(1);
        for (var number = 1; number <= 8; number++)
        {
            _cluster.UpdateNode(_cluster.AddNode().Id, node =>
                (node.Status.Addr, node.Description.Hostname, node.Description.FeatureLevel) =
                ($"192.0.2.{10 + number}", $"h{number}", number == 1 ? FeatureLevel.FloatingAddresses - 1 : FeatureLevel.Current));
        }

        Label("address", Address);
    }

    [TearDown]
    public async Task StopAsync() => await _cluster.DisposeAsync();

    [TestCase("10.1")]
    [TestCase("192.0.2.010")]
    [TestCase("192.0.2.10/24")]
    [TestCase("127.0.0.1")]
    [TestCase("224.0.0.18")]
    [TestCase("0.0.0.0")]
    [TestCase("fe80::1")]
    [TestCase("[fd00::1]:80")]
    [TestCase("example.org")]
    public void Only_a_host_address_is_accepted(string text) =>
        Assert.That(() => Label("address", text), Throws.TypeOf<FormatException>().With.Message.Contains(text));

    [Test]
    public void Five_nodes_are_candidates_and_stay_so_until_one_is_down()
    {
        var first = Candidates;
        var nodes = first.ConvertAll(id => _cluster.View.Nodes.Get(id)!);
        Assert.That(nodes.Select(node => node.FloatingPlan.Addresses.Single().Peers.Count), Is.EqualTo([4, 4, 4, 4, 4]));
        Assert.That(nodes.Select(node => node.Description.Hostname), Does.Not.Contain("h1"), "an earlier release");

        Report(first[0], isHeld: true);
        Assert.That((Outcome.Holder!.Id, Outcome.Troubles.Count), Is.EqualTo((first[0], 0)));
        _cluster.UpdateNode(first[0], node => node.Status.State = NodeState.Down);
        _cluster.Advance(TimeSpan.FromSeconds(1));
        Assert.That(Candidates, Has.Count.EqualTo(5).And.SupersetOf(first[1..]).And.No.Member(first[0]));
        Assert.That(Outcome.Holder, Is.Null);

        Label("constraint", "node.hostname==h8");
        Assert.That(Candidates, Has.Count.EqualTo(1));
        Label("address", "");
        Assert.That((Candidates.Count, _cluster.View.Cluster!.FloatingKey.Length), Is.EqualTo((0, 0)));
    }

    [Test]
    public void An_address_is_refused_only_after_every_node_has_lacked_its_subnet()
    {
        Candidates.ForEach(id => Report(id, obstacle: Obstacle.NoNetwork));
        Assert.That(Outcome.IsRefused, Is.False);
        _cluster.Advance(TimeSpan.FromSeconds(1));
        Assert.That((Candidates.Count, Outcome.IsRefused), Is.EqualTo((7, false)));
        Candidates.ForEach(id => Report(id, obstacle: Obstacle.NoNetwork));
        Assert.That(Outcome.IsRefused, Is.True);
    }

    [Test]
    public void A_closed_port_is_named_whether_probes_find_the_holder_or_not()
    {
        Report(Candidates[0], isHeld: true);
        Report(Candidates[1], obstacle: Obstacle.InUse);
        Assert.That(Outcome.Troubles.Single().Remedy, Does.Contain("7948/udp"));

        Report(Candidates[1], isHeld: true);
        Assert.That(Outcome.Troubles, Is.Empty, "the first may have died");
        _cluster.Advance(TimeSpan.FromSeconds(21));
        Assert.That(Outcome.Troubles.Single().Remedy, Does.Contain("7948/udp"));
    }

    [Test]
    public void A_lost_quorum_moves_no_address_whichever_node_notices_it_or_its_end_first([Values(-8, 8)] int skew)
    {
        var (holder, other) = (new NodeFitness(), new NodeFitness());
        for (var second = 0; second < 300; second++)
        {
            holder.Observe(TimeSpan.FromSeconds(second), true, Silence(second));
            other.Observe(TimeSpan.FromSeconds(second), true, Silence(second + skew));
            Assert.That(holder.OfHolder, Is.AtLeast(other.OfCandidate), $"at {second} s");
        }

        holder.Observe(TimeSpan.FromSeconds(300), true, TimeSpan.FromMinutes(1));
        Assert.That((holder.OfHolder, other.OfCandidate), Is.EqualTo((Fitness.Reluctant, Fitness.Willing)), "a removed node gives way");

        static TimeSpan Silence(int second) => TimeSpan.FromSeconds(second is > 100 and < 200 ? second - 100 : 0);
    }

    [TestCase("/bin/ls", "/bin/ls has exited with 2: ")]
    [TestCase("/missing", "/missing cannot be started: No such file")]
    public void A_command_that_fails_says_why(string program, string start) => Assert.That(
        () => ClaimCommand.RunAsync(program, System.Net.IPAddress.Parse(Address), default),
        Throws.TypeOf<IOException>().With.Message.StartsWith(start));

    private void Report(string nodeId, bool isHeld = false, Obstacle obstacle = default) => _cluster.Commit(transaction =>
        FloatingReportService.Apply(
            transaction, nodeId,
            new() { Addresses = { new FloatingReport.Types.State { Address = Address, IsHeld = isHeld, Obstacle = obstacle } } }));

    private void Label(string name, string value)
    {
        var cluster = _cluster.View.Cluster!.Clone();
        cluster.Spec.Annotations.Labels[$"swarmnet.floating-{name}"] = value;
        new FloatingFeature().Prepare(cluster);
        _cluster.Commit(transaction => transaction.Update(cluster));
        _cluster.Advance(TimeSpan.FromSeconds(1));
    }
}
