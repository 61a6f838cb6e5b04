using SwarmNet.Features.Bench;
using SwarmNet.Features.DeadNodes;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Draining;
using SwarmNet.Features.Fencing;
using SwarmNet.Features.Files;
using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Features.HealthChecks;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Features.Invitations;
using SwarmNet.Features.Migration;
using SwarmNet.Features.OneOffs;
using SwarmNet.Features.Policy;
using SwarmNet.Features.PortScopes;
using SwarmNet.Features.Rebalancing;
using SwarmNet.Features.RemoteAccess;
using SwarmNet.Features.Schedules;
using SwarmNet.Features.Stopping;
using SwarmNet.Features.Subnets;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.WireGuard;
using SwarmNet.Manager;

namespace SwarmNet.Daemon;

/// <summary>The features of every manager, in the order in which their hooks run.</summary>
internal static class FeatureList
{
    public static IReadOnlyList<ManagerFeature> All { get; } =
    [
        new DrainingFeature(),
        new FencingFeature(),
        new SchedulesFeature(),
        new RebalancingFeature(),
        new UpdateGateFeature(),
        new StoppingFeature(),
        new DeadNodesFeature(),
        new InvitationsFeature(),
        new SubnetsFeature(),
        new PortScopesFeature(),
        new PolicyFeature(),
        new DependenciesFeature(),
        new FilesFeature(),
        new ImageRelayFeature(),
        new HealthChecksFeature(),
        new OneOffsFeature(),
        new RemoteAccessFeature(),
        new BenchFeature(),
        new VolumesFeature(),
        new MigrationFeature(),
        new WireGuardFeature(),
        new FloatingFeature(),
    ];
}
