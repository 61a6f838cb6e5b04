using SwarmNet.Manager.Reconcile;
using SwarmNet.Protocol;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;

namespace SwarmNet.Manager.Tests.Simulation;

/// <summary>The whole leader at the size that is promised: 5,000 nodes, 100,000 tasks.</summary>
[TestFixture]
[Category("Long")]
public sealed class LargeClusterTests
{
    private const int NodeCount = 5000;
    private const int ServiceCount = 100;
    private const int Replicas = 1000;

    [Test]
    public async Task Services_are_started_updated_and_moved_whatever_history_is_kept()
    {
        await using var cluster = new SimCluster(TestSeed.Next(), subnetSize: 16);
        cluster.AddNodes(NodeCount);
        var services = Enumerable.Range(0, ServiceCount).Select(i => cluster.AddService(Specs.Replicated($"s{i}", Replicas))).ToList();
        cluster.AdvanceUntil(() => AllRun(cluster, services), TimeSpan.FromSeconds(10), "all run", TimeSpan.FromSeconds(1));
        Assert.That(cluster.View.Nodes.All.Max(node => cluster.View.TasksOfNode(node.Id).Count), Is.EqualTo(ServiceCount * Replicas / NodeCount), "evenly spread");

        var rack = 0;
        foreach (var history in new[] { 5, 1, 0 })
        {
            cluster.KeepHistory(history);
            CheckUpdates(cluster, services[rack], services[rack + 1]);
            CheckMoves(cluster, services, [.. cluster.Nodes.Skip(rack * 20).Take(40)]);
            rack += 2;
        }
    }

    /// <summary>All slots at once, and so many at a time; both more than one log entry holds.</summary>
    private static void CheckUpdates(SimCluster cluster, string allAtOnce, string inTurns)
    {
        Update(cluster, allAtOnce, parallelism: 0);
        Update(cluster, inTurns, parallelism: 250);
        var fewest = Replicas;
        cluster.AdvanceUntil(
            () =>
            {
                fewest = Math.Min(fewest, cluster.Running(inTurns).Count());
                return IsUpdated(cluster, allAtOnce) && IsUpdated(cluster, inTurns);
            },
            TimeSpan.FromMinutes(2),
            "both updates are complete");
        Assert.That(fewest, Is.EqualTo(Replicas - 250));
    }

    /// <summary>Half of the nodes are drained, the others lose their power, and the leader changes.</summary>
    private static void CheckMoves(SimCluster cluster, List<string> services, SimNode[] lost)
    {
        foreach (var node in lost.Take(lost.Length / 2))
        {
            cluster.UpdateNode(node.Id, n => n.Spec.Availability = NodeAvailability.Drain);
        }

        foreach (var node in lost.Skip(lost.Length / 2))
        {
            node.Kill();
        }

        cluster.Elect();
        cluster.AdvanceUntil(
            () => lost.All(node => !cluster.View.TasksOfNode(node.Id).Any(task => task.IsRunnable())) && AllRun(cluster, services),
            TimeSpan.FromMinutes(2),
            "all run elsewhere",
            TimeSpan.FromSeconds(1));
        Assert.That(services.TrueForAll(id => cluster.View.TasksOfService(id).Count(task => task.IsRunnable()) == Replicas), Is.True);
    }

    private static bool AllRun(SimCluster cluster, List<string> services) => services.TrueForAll(id => cluster.Running(id).Count() == Replicas);

    private static bool IsUpdated(SimCluster cluster, string service) => cluster.View.Services.Get(service)!.UpdateStatus?.State == State.UpdateCompleted;

    private static void Update(SimCluster cluster, string service, ulong parallelism) => cluster.UpdateService(service, spec =>
    {
        spec.Task.ForceUpdate++;
        spec.Update = new UpdateConfig { Parallelism = parallelism };
    });
}
