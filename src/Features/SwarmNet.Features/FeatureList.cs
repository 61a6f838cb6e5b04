using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Bench;
using SwarmNet.Features.BuildKit;
using SwarmNet.Features.Builds;
using SwarmNet.Features.Conditions;
using SwarmNet.Features.ContainerNames;
using SwarmNet.Features.DeadNodes;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Devices;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.Draining;
using SwarmNet.Features.Fencing;
using SwarmNet.Features.Files;
using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Features.Handovers;
using SwarmNet.Features.HealthChecks;
using SwarmNet.Features.HostFirewalls;
using SwarmNet.Features.Identities;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Features.Interfaces;
using SwarmNet.Features.Invitations;
using SwarmNet.Features.Live;
using SwarmNet.Features.Migration;
using SwarmNet.Features.OneOffs;
using SwarmNet.Features.Policy;
using SwarmNet.Features.PortScopes;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Protections;
using SwarmNet.Features.Rebalancing;
using SwarmNet.Features.Schedules;
using SwarmNet.Features.Sidecars;
using SwarmNet.Features.Sites;
using SwarmNet.Features.SlotVolumes;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Stopping;
using SwarmNet.Features.Subnets;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Api;
using SwarmNet.Features.WireGuard;

namespace SwarmNet.Features;

/// <summary>The features of the daemon, in the order in which their hooks run.</summary>
internal static class FeatureList
{
    public static IReadOnlyList<FeatureEntry> All { get; } =
    [
        new(new DrainingFeature()),
        new(new FencingFeature()),
        new(new SchedulesFeature(), ScheduleRoutes.Of),
        new(new RebalancingFeature(), RebalanceRoutes.Of),
        new(new UpdateGateFeature()),
        new(new StoppingFeature(), NamedContainerRoutes.Of),
        new(new DeadNodesFeature()),
        new(new InvitationsFeature(), InvitationRoutes.Of),
        new(new SubnetsFeature()),
        new(new PortScopesFeature()),
        new(new HostFirewallsFeature(), ClosedPortRoutes.Of),
        new(new ProtectionsFeature()),
        new(new PolicyFeature(), NetworkUpdateRoute.Of),
        new(new DependenciesFeature()),
        new(new DeploymentsFeature(), DeploymentRoutes.Of, PlanRoutes.Of),
        new(new FilesFeature()),
        new(new ImageRelayFeature(), ImageCopyRoutes.Of, PrefetchRoutes.Of),
        new(new HealthChecksFeature()),
        new(new DevicesFeature()),
        new(new OneOffsFeature()),
        new(new RemoteAccessFeature()),
        new(new ConditionsFeature()),
        new(new WhyFeature(), WhyRoutes.Of),
        new(new DoctorFeature(), DoctorRoutes.Of, NetworkDoctorRoutes.Of, TrafficRoutes.Of),
        new(new LiveFeature(), LiveRoutes.Of),
        new(new BenchFeature(), BenchRoutes.Of),
        new(new SuccessionFeature()),
        new(new IdentitiesFeature(), IdentityRoutes.Of),
        new(new ContainerNamesFeature()),
        new(new VolumesFeature(), VolumeListRoute.Of, ClusterVolumeRoutes.Of, VolumeTransferRoutes.Of),
        new(new SlotVolumesFeature()),
        new(new SidecarsFeature()),
        new(new InterfacesFeature()),
        new(new ProjectsFeature(), ProjectRoutes.Of, ProjectNodeRoutes.Of, VolumeCloneRoute.Of),
        new(new HandoversFeature()),
        new(new SitesFeature(), SiteRoutes.Of),
        new(new KeptLayersFeature()),
        new(new StackBackupsFeature(), PauseRoutes.Of, StackBackupRoutes.Of, StackRestoreRoutes.Of, RestoreHandoverRoutes.Of),
        new(new BackupsFeature(), BackupRoutes.Of),
        new(new MigrationFeature(), MigrationRoutes.Of),
        new(new WireGuardFeature()),
        new(new FloatingFeature(), FloatingRoutes.Of),
        new(new BuildsFeature(), BuildRoutes.Of),
        new(new BuildKitFeature(), BuildKitRoutes.Of),
    ];
}
