using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Features.WireGuard;

namespace SwarmNet.Features.Diagnostics.Doctor;

/// <summary><c>swarm doctor</c>, and the check of a node that joins. Managers reach the nodes' probes by remote access.</summary>
internal sealed class DoctorFeature : DaemonFeature
{
    public override IEnumerable<INodePart> NodeParts(NodeHost host) => [new Part()];

    /// <summary>A node's part in the doctor's surveys; null outside a swarm.</summary>
    public static NodeProbes? ProbesOf(ISwarmNode node) => node.Parts.OfType<Part>().FirstOrDefault()?.Probes;

    internal sealed class Part : INodePart
    {
        public NodeProbes? Probes { get; private set; }

        public ContainerExecutorOptions Configure(ContainerExecutorOptions options, NodeNetwork network) =>
            options with { AnswersProbes = true };

        public IAsyncDisposable? Attach(RunningNode node)
        {
            Probes = new NodeProbes(node.Addresses.Local, node.Addresses.Gossip, () => node.Gossip.Node, TimeProvider.System)
            {
                AdvertisedTunnelAddress = node.Addresses.DataPath,
                GossipFault = () => node.Gossip.Fault,
                WireGuard = () => node.Underlay as WireGuardNode,
                TryAsTask = token => TaskProbe.RunAsync(node.Network, node.Session.Managers.Select(peer => peer.Addr), token),
            };
            return null;
        }

        public ValueTask DisposeAsync()
        {
            Probes?.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
