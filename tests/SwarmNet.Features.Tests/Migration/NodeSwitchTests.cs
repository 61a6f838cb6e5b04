using Grpc.Core;
using SwarmNet.Features.Migration;
using SwarmNet.Manager.Scheduler;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Manager.Tests.Upgrades;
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

    [Test]
    public async Task A_node_goes_back_only_if_its_networks_have_an_address_for_docker()
    {
        await using var swarm = new SimCluster(1);
        swarm.AddNode("n1");
        swarm.UpdateNode("n1", node => Releases.Run(node, FeatureLevel.Current));
        var ipam = new IPAMOptions { Configs = { new IPAMConfig { Subnet = "10.9.0.0/29" } } };
        var spec = new NetworkSpec { Annotations = new() { Name = "small" }, Ipam = ipam };
        swarm.Commit(t => t.Create(new Network { Id = "small", Spec = spec }));

        // The gateway and the VIP have two of its six addresses.
        var id = swarm.AddService(Specs.Replicated("web", 4, "small"));
        Assert.That(ObstacleAfterAWhile(), Does.Contain("in network small, which has none left"));
        swarm.UpdateService(id, service => service.Replicated.Replicas = 3);
        Assert.That(ObstacleAfterAWhile(), Is.Null);

        string? ObstacleAfterAWhile()
        {
            swarm.Advance(TimeSpan.FromMinutes(1));
            return NodeSwitchService.ObstacleTo(swarm.View, swarm.View.Nodes.Get("n1")!, Target.Docker);
        }
    }

    private static Node Running(Node node, bool isDocker) => new(node)
    {
        Status = new NodeStatus { State = NodeState.Ready },
        Description =
            new NodeDescription { Engine = new() { EngineVersion = "28.5.2" }, FeatureLevel = isDocker ? 0 : FeatureLevel.Current },
    };
}
