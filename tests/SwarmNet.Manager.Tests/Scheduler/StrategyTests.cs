using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Scheduler;

/// <summary>On four nodes of 8 GiB each.</summary>
[TestFixture]
public sealed class StrategyTests
{
    private SimCluster _cluster = null!;

    [SetUp]
    public void SetUp()
    {
        _cluster = new SimCluster(1);
        Array.ForEach(["a", "b", "c", "d"], id => _cluster.AddNode(id));
    }

    [TearDown]
    public async Task TearDown() => await _cluster.DisposeAsync();

    [Test]
    public void Binpack_fills_the_fullest_node_that_has_room_and_empties_the_emptiest()
    {
        var first = Spec("first", 1, null, gibibytes: 3);
        first.Task.Placement = new Placement { Constraints = { "node.id==c" } };
        Place(first);
        var id = Place(Spec("web", 7, "binpack", gibibytes: 2));
        Assert.That(NodesOf(id), Is.EqualTo("aaaabcc"));

        _cluster.UpdateService(id, spec => spec.Replicated.Replicas = 4);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That(NodesOf(id), Is.EqualTo("aaaa"));
    }

    [Test]
    public void Binpack_keeps_to_preferences_and_to_the_most_replicas_of_a_node()
    {
        Array.ForEach(["a", "b", "c", "d"], id => _cluster.UpdateNode(id, node => node.Spec.Annotations.Labels["zone"] = id is "a" or "b" ? "east" : "west"));
        var spec = Spec("web", 8, "binpack");
        spec.Task.Placement = new Placement { MaxReplicas = 3, Preferences = { new PlacementPreference { Spread = new SpreadOver { SpreadDescriptor = "node.labels.zone" } } } };
        Assert.That(NodesOf(Place(spec)), Is.EqualTo("aaabcccd"));
    }

    [Test]
    public void The_swarm_says_it_for_services_that_do_not_and_a_change_moves_nothing()
    {
        var old = Place(Spec("old", 4, null));
        _cluster.Commit(t =>
        {
            var cluster = t.View.Cluster!.Clone();
            cluster.Spec.Annotations.Labels[StrategyLabel.Name] = "binpack";
            t.Update(cluster);
        });
        Assert.That((NodesOf(Place(Spec("packed", 4, null))), NodesOf(Place(Spec("own", 4, "spread"))), NodesOf(old)), Is.EqualTo(("aaaa", "abcd", "abcd")));

        _cluster.UpdateService(old, spec => spec.Annotations.Labels[StrategyLabel.Name] = "random");
        _cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That(_cluster.View.TasksOfService(old), Has.Count.EqualTo(4));
    }

    [Test]
    public void Random_gives_each_node_that_may_have_it_the_same_chance_whoever_had_the_last_task()
    {
        _cluster.UpdateNode("d", node => node.Spec.Availability = NodeAvailability.Pause);
        var inTurn = _cluster.Running(Place(Spec("web", 901, "random"))).OrderBy(task => task.Slot).Select(task => task.NodeId).ToList();
        var pairs = inTurn.Zip(inTurn.Skip(1)).CountBy(pair => pair).Select(pair => pair.Value).ToList();
        Assert.That(pairs, Has.Count.EqualTo(9).And.All.InRange(70, 130));
    }

    private static ServiceSpec Spec(string name, ulong replicas, string? strategy, long gibibytes = 0)
    {
        var spec = Specs.Replicated(name, replicas);
        spec.Task.Resources = new ResourceRequirements { Reservations = new Resources { MemoryBytes = gibibytes << 30 } };
        if (strategy is not null)
        {
            spec.Annotations.Labels[StrategyLabel.Name] = strategy;
        }

        return spec;
    }

    private string Place(ServiceSpec spec)
    {
        var id = _cluster.AddService(spec);
        _cluster.Advance(TimeSpan.FromSeconds(2));
        return id;
    }

    private string NodesOf(string id) => string.Concat(_cluster.Running(id).Select(task => task.NodeId).Order(StringComparer.Ordinal));
}
