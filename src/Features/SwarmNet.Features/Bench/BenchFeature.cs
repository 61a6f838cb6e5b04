using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;

namespace SwarmNet.Features.Bench;

/// <summary><c>swarm bench</c>. A run removes its own services and networks; the leader removes those of a run that could not.</summary>
internal sealed class BenchFeature : DaemonFeature
{
    public override IEnumerable<IReconciler> Reconcilers() => [new BenchReaper()];

    public override IEnumerable<INodePart> NodeParts(NodeHost host) => [new Part()];

    internal sealed class Part : INodePart
    {
        public BenchNode? Node { get; private set; }

        public ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network)
        {
            Node = new BenchNode(network, TimeProvider.System);
            return options with { OtherController = Node.ControllerFor };
        }

        public ValueTask DisposeAsync()
        {
            Node?.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
