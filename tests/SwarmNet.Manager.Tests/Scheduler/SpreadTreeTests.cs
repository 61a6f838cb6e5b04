using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Scheduler;

public sealed class SpreadTreeTests
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UnixEpoch;

    [Test]
    public void Placements_and_reasons_are_those_of_filtering_and_ranking_every_node_for_every_task([Range(1, 20)] int seed)
    {
        seed = TestSeed.Or(seed);
        var (random, nodes, count) = (new Random(seed), new NodeOrder(), 0);
        for (var round = 0; round < 200; round++)
        {
            for (var changes = random.Next(6); changes > 0; changes--)
            {
                Change(nodes, random);
            }

            var (sample, strategy) = (RandomTask(random), random.Next(4) == 0 ? Strategy.Binpack : Strategy.Spread);
            var (tree, filters) = (SpreadTree.Build(nodes, sample, strategy, s_now), new FilterRun(StoreView.Empty, sample));
            for (var left = random.Next(1, 12); left > 0; left--)
            {
                var (task, all) = (new SwarmTask(sample) { Id = $"t{count++}" }, new FilterRun(StoreView.Empty, sample));
                var best = Best([.. nodes.All], task, strategy, all);
                NodeInfo? chosen = null;
                var isPlaced = tree.TryPlace(task, node => (chosen = node).Set(task), filters, s_now);
                Assert.That((isPlaced, chosen?.Node.Id), Is.EqualTo((best is not null, best?.Node.Id)), $"round {round}");
                if (!isPlaced)
                {
                    Assert.That(filters.Explain(), Is.EqualTo(all.Explain()), $"round {round}");
                    break;
                }
            }
        }
    }

    [Test]
    public void A_new_service_asks_only_the_nodes_that_it_gets()
    {
        var nodes = new NodeOrder();
        for (var i = 0; i < 1000; i++)
        {
            nodes.Set(new Node(Specs.ReadyNode($"n{i:D4}")) { Status = { State = i < 100 ? NodeState.Down : NodeState.Ready } });
        }

        var task = new SwarmTask { Id = "t", ServiceId = "web", Spec = new(), Status = new() };
        var tree = SpreadTree.Build(nodes, task, Strategy.Spread, s_now);

        // Ranking or filtering one of these would throw.
        nodes.All.Where(node => node.Node.Id is not ("n0100" or "n0101")).ToList().ForEach(node => node.Node = null!);
        List<string> chosen = [];
        var filters = new FilterRun(StoreView.Empty, task);
        tree.TryPlace(task, Place, filters, s_now);
        tree.TryPlace(task, Place, filters, s_now);
        Assert.That(string.Join(' ', chosen), Is.EqualTo("n0100 n0101"));

        void Place(NodeInfo node)
        {
            node.Set(task);
            chosen.Add(node.Node.Id);
        }
    }

    private static NodeInfo? Best(List<NodeInfo> nodes, SwarmTask task, Strategy strategy, FilterRun filters) => nodes
        .GroupBy(node => task.Spec.Placement.Preferences.Count > 0 ? node.Node.Spec.Annotations.Labels["zone"] : "")
        .OrderBy(zone => zone.Where(node => node.Node.Spec.Availability != NodeAvailability.Drain)
            .Sum(node => node.ActiveTasksOf(task.ServiceId)))
        .ThenBy(zone => zone.Key, StringComparer.Ordinal)
        .Select(zone => zone.Where(filters.Passes).MinBy(node => NodeRank.Of(node, task, strategy, s_now)))
        .FirstOrDefault(node => node is not null);

    private static void Change(NodeOrder nodes, Random random)
    {
        var id = $"n{random.Next(25)}";
        switch (random.Next(8), nodes.Find(id))
        {
            case (0, _):
                nodes.Remove(id);
                break;
            case (1, { } failing):
                var task = RandomTask(random);
                Enumerable.Range(0, random.Next(8)).ToList().ForEach(_ => failing.AddFailure(task, s_now));
                break;
            case (2 or 3 or 4, { } busy):
                busy.Tasks.Where(_ => random.Next(2) == 0).ToList().ForEach(ended => busy.Remove(ended.Id));
                break;
            default:
                var node = Specs.ReadyNode(id);
                node.Status.State = random.Next(6) == 0 ? NodeState.Down : NodeState.Ready;
                node.Spec.Availability = random.Next(8) == 0 ? NodeAvailability.Drain : NodeAvailability.Active;
                node.Spec.Annotations.Labels["zone"] = $"{random.Next(3)}";
                nodes.Set(node);
                break;
        }
    }

    private static SwarmTask RandomTask(Random random)
    {
        var placement = new Placement { MaxReplicas = (ulong)random.Next(4) };
        placement.Constraints.Add(random.Next(4) == 0 ? [$"node.labels.zone!={random.Next(3)}"] : []);
        placement.Preferences.Add(random.Next(4) == 0 ? [new() { Spread = new() { SpreadDescriptor = "node.labels.zone" } }] : []);
        return new SwarmTask
        {
            ServiceId = $"s{random.Next(12)}",
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Assigned },
            Spec = new() { Placement = placement, Resources = new() { Reservations = new() { MemoryBytes = (long)random.Next(2) << 30 } } },
        };
    }
}
