using Grpc.Core;
using SwarmNet.Agent.Session;
using SwarmNet.Engine.Firewall;

namespace SwarmNet.Features.HostFirewalls;

/// <summary>
/// Asks the leader once, after an upgrade or a migration, for all of the swarm's ports, because a task with a host-mode port may fail
/// over to this node later. Until a leader answers, every port that the node publishes counts as one from before.
/// </summary>
internal sealed class PortHeir(HostFirewall firewall) : INodePart, ISessionFeature
{
    public async Task RunSessionAsync(ChannelBase control, ChannelBase bulk, CancellationToken cancellationToken)
    {
        if (firewall.Gate.IsInheriting)
        {
            var answer =
                await new SwarmPorts.SwarmPortsClient(control).ListPublishedPortsAsync(new(), cancellationToken: cancellationToken);
            firewall.Inherit(answer.Ports.Select(HostPort.Parse).OfType<HostPort>(), areAll: true);
        }

        await Task.Delay(Timeout.Infinite, cancellationToken);
    }
}
