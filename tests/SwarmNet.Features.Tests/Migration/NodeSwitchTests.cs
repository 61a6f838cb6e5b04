using Grpc.Core;
using SwarmNet.Features.Migration;
using SwarmNet.Manager.Scheduler;
using SwarmNet.Protocol;
using Target = SwarmNet.Protocol.NodeMigration.Types.Target;

namespace SwarmNet.Features.Tests.Migration;

public sealed class NodeSwitchTests
{
    [Test]
    public void A_node_goes_to_swarmnet_and_back_and_only_a_former_manager_is_promoted([Values] bool wasManager)
    {
        var node = Running(new Node { Spec = new(), Migration = wasManager ? new() { WasManager = true } : null }, isDocker: true);
        for (var round = 0; round < 2; round++)
        {
            Assert.That(SwitchFinisher.Finished(node), Is.Null);
            Step(NodeSwitchService.Announced(node, Target.Swarmnet));
            Assert.That(SwitchFinisher.Finished(node), Is.Null, "Docker still runs");
            Step(SwitchFinisher.Finished(Running(node, isDocker: false))!);
            Assert.That((node.Migration, node.Spec.DesiredRole == NodeRole.Manager), Is.EqualTo(((NodeMigration?)null, wasManager)));
            Assert.That(() => NodeSwitchService.Announced(node, Target.Swarmnet), Throws.TypeOf<RpcException>());

            Step(NodeSwitchService.Announced(node, Target.Docker));
            node.Role = node.Spec.DesiredRole = NodeRole.Worker;
            Assert.That(SwitchFinisher.Finished(node), Is.Null, "SwarmNet still runs");
            Step(SwitchFinisher.Finished(Running(node, isDocker: true))!);
            Assert.That(node.Migration?.Target ?? Target.None, Is.EqualTo(Target.None));
        }

        void Step(Node next)
        {
            Assert.That(Constraint.TryParse(["node.role==manager"], out var constraints, out _));
            Assert.That(Constraint.AllMatch(constraints!, node = next), Is.EqualTo(wasManager));
        }
    }

    private static Node Running(Node node, bool isDocker) => new(node)
    {
        Status = new NodeStatus { State = NodeState.Ready },
        Description =
            new NodeDescription { Engine = new() { EngineVersion = "28.5.2" }, FeatureLevel = isDocker ? 0 : FeatureLevel.Current },
    };
}
