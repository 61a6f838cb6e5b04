using SwarmNet.Features.Rebalancing;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Reconcile;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Rebalancing;

[TestFixture]
public sealed class RebalanceSimulationTests
{
    [Test]
    public async Task Among_joins_drains_updates_and_elections_no_slot_is_ever_empty_and_it_ends_balanced([Range(0, 5)] int run)
    {
        var seed = TestSeed.Next();
        await using var cluster = new SimCluster(seed);
        cluster.KeepHistory(cluster.Random.Next(3));
        cluster.AddNode().Speed = 0.3;
        var ids = Enumerable.Range(0, 3).Select(i => cluster.AddService(Spec($"s{i}", cluster.Random))).ToList();
        int Wanted(string id) => (int)cluster.View.Services.Get(id)!.Spec.Replicated.Replicas;
        cluster.AdvanceUntil(() => ids.TrueForAll(id => cluster.Running(id).Count() == Wanted(id)), TimeSpan.FromMinutes(2), "all run");
        cluster.AfterStep = () =>
        {
            Invariants.Check(cluster);
            Assert.That(ids.TrueForAll(id => cluster.Running(id).DistinctBy(task => task.Slot).Count() == Wanted(id)), Is.True, () => $"A slot is empty (seed {seed}).\n{cluster.Dump()}");
        };
        for (var round = 0; round < 40; round++)
        {
            await DisturbAsync(cluster, ids[cluster.Random.Next(ids.Count)]);
            cluster.Advance(TimeSpan.FromMilliseconds(cluster.Random.Next(100, 4000)));
        }

        // A move to a node that was drained meanwhile may have stopped one.
        cluster.Nodes.ForEach(node => cluster.UpdateNode(node.Id, n => n.Spec.Availability = NodeAvailability.Active));
        foreach (var _ in new[] { 1, 2 })
        {
            await Task.WhenAll(ids.Select(id => Rebalance.BeginAsync(new ControlApi(cluster.Store), id, isNamed: false, default)));
            cluster.AdvanceUntil(() => cluster.View.Services.All.All(service => service.Rebalance.State != RebalanceStatus.Types.State.Running), TimeSpan.FromMinutes(20), $"the end (seed {seed})");
        }

        var places = cluster.View.Tasks.All.Where(task => task.IsRunnable()).Select(task => task.Id).ToList();
        cluster.Advance(TimeSpan.FromMinutes(2));
        Assert.That(cluster.View.Tasks.All.Where(task => task.IsRunnable()).Select(task => task.Id), Is.EquivalentTo(places), $"seed {seed}");
        foreach (var id in ids)
        {
            var counts = cluster.Nodes.ConvertAll(node => cluster.Running(id).Count(task => task.NodeId == node.Id));
            Assert.That((counts.Sum(), counts.Max() - counts.Min() <= 1), Is.EqualTo((Wanted(id), true)), () => $"Not balanced (seed {seed}).\n{cluster.Dump()}");
        }
    }

    private static ServiceSpec Spec(string name, Random random)
    {
        var spec = Specs.Replicated(name, (ulong)random.Next(1, 10));
        spec.Update = new UpdateConfig { Parallelism = (ulong)random.Next(3), Order = UpdateConfig.Types.UpdateOrder.StartFirst };
        spec.Annotations.Labels[RebalanceRules.Mode] = random.Next(2) == 0 ? "on-join" : "off";
        return spec;
    }

    private static async Task DisturbAsync(SimCluster cluster, string id)
    {
        var (random, node) = (cluster.Random, cluster.Nodes[cluster.Random.Next(cluster.Nodes.Count)]);
        switch (random.Next(7))
        {
            case 0 when cluster.Nodes.Count < 6:
                cluster.AddNode().Speed = 0.3;
                break;
            case 1 or 2:
                await Rebalance.BeginAsync(new ControlApi(cluster.Store), id, isNamed: false, default);
                break;
            case 3:
                cluster.UpdateService(id, spec => spec.Task.ForceUpdate++);
                break;
            case 4 when cluster.View.Nodes.All.Any(other => other.Id != node.Id && other.Spec.Availability == NodeAvailability.Active):
                cluster.UpdateNode(node.Id, n => n.Spec.Availability = NodeAvailability.Drain);
                break;
            case 5:
                cluster.UpdateNode(node.Id, n => n.Spec.Availability = NodeAvailability.Active);
                break;
            default:
                cluster.Elect();
                break;
        }
    }
}
