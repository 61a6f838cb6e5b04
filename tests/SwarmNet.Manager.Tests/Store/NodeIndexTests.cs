using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Store;

public sealed class NodeIndexTests
{
    [Test]
    public void The_index_of_managers_equals_a_scan_after_any_changes()
    {
        var (random, view) = (new Random(TestSeed.Or(1)), StoreView.Empty);
        for (var step = 0; step < 2000; step++)
        {
            var node = new Node
            {
                Id = $"n{random.Next(8)}",
                Role = Role(),
                Spec = random.Next(8) == 0 ? null : new NodeSpec { DesiredRole = Role() },
                ManagerStatus = random.Next(3) == 0 ? new ManagerStatus { RaftId = (ulong)step } : null,
            };
            view = random.Next(5) == 0 ? view.Remove(node) : view.Set(node);
            Assert.That(view.Managers, Is.EqualTo(view.Nodes.All.Where(any => any.ManagerStatus is not null)));
            Assert.That(view.NonWorkers, Is.EqualTo(view.Nodes.All.Where(
                any => any.ManagerStatus is not null || any.Role == NodeRole.Manager || any.Spec?.DesiredRole == NodeRole.Manager)));
        }

        NodeRole Role() => random.Next(3) == 0 ? NodeRole.Manager : NodeRole.Worker;
    }
}
