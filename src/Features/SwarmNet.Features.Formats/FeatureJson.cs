using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Builds;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Diagnostics.Doctor;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Features.Diagnostics.Why;
using SwarmNet.Features.FloatingAddresses;
using SwarmNet.Features.ImageRelay;
using SwarmNet.Features.Invitations;
using SwarmNet.Features.Live;
using SwarmNet.Features.Planning;
using SwarmNet.Features.Policy;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Rebalancing;
using SwarmNet.Features.Schedules;
using SwarmNet.Features.StackBackups;
using SwarmNet.Features.Stopping;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.WireGuard;

namespace SwarmNet.Features;

/// <summary>The types of the features' calls. They have setters or default arguments, so that absent members keep their defaults.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    PropertyNameCaseInsensitive = true, UseStringEnumConverter = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(BackupDescription))]
[JsonSerializable(typeof(BackupTarget))]
[JsonSerializable(typeof(BuilderInfo))]
[JsonSerializable(typeof(BuiltImageQuery))]
[JsonSerializable(typeof(CloneTarget))]
[JsonSerializable(typeof(CommitAnswer))]
[JsonSerializable(typeof(CompareRequest))]
[JsonSerializable(typeof(CompletedBackup))]
[JsonSerializable(typeof(CopyCheck))]
[JsonSerializable(typeof(CopyTarget))]
[JsonSerializable(typeof(DeployRequest))]
[JsonSerializable(typeof(DismissedLosses))]
[JsonSerializable(typeof(DoctorReport))]
[JsonSerializable(typeof(DrainMoves))]
[JsonSerializable(typeof(EndRestoreTarget))]
[JsonSerializable(typeof(ExportTarget))]
[JsonSerializable(typeof(FailbackAnswer))]
[JsonSerializable(typeof(FailoverAnswer))]
[JsonSerializable(typeof(FilesManifest))]
[JsonSerializable(typeof(FilesTarget))]
[JsonSerializable(typeof(FoundProject))]
[JsonSerializable(typeof(Gathered<ListedVolume>))]
[JsonSerializable(typeof(HeldSnapshot))]
[JsonSerializable(typeof(HoldEvent))]
[JsonSerializable(typeof(HoldRequest))]
[JsonSerializable(typeof(Identified))]
[JsonSerializable(typeof(IdentitiesRequest))]
[JsonSerializable(typeof(IdentitiesTarget))]
[JsonSerializable(typeof(ImageSpread))]
[JsonSerializable(typeof(ImportTarget))]
[JsonSerializable(typeof(InstallTarget))]
[JsonSerializable(typeof(InstalledCopy))]
[JsonSerializable(typeof(InvitationInfo))]
[JsonSerializable(typeof(LayersQuery))]
[JsonSerializable(typeof(List<FloatingHolder>))]
[JsonSerializable(typeof(List<FoundNode>))]
[JsonSerializable(typeof(List<FoundVolume>))]
[JsonSerializable(typeof(List<HostPathKind>))]
[JsonSerializable(typeof(List<InvitationInfo>))]
[JsonSerializable(typeof(List<ListedChange>))]
[JsonSerializable(typeof(List<ListedDeployment>))]
[JsonSerializable(typeof(List<ListedProject>))]
[JsonSerializable(typeof(List<ScheduledRun>))]
[JsonSerializable(typeof(List<ServiceMoves>))]
[JsonSerializable(typeof(List<WireGuardPath>))]
[JsonSerializable(typeof(List<string>))]
[JsonSerializable(typeof(LiveEvent))]
[JsonSerializable(typeof(MoveQuery))]
[JsonSerializable(typeof(MoveTarget))]
[JsonSerializable(typeof(NetworkExamination))]
[JsonSerializable(typeof(NetworkLabelChange))]
[JsonSerializable(typeof(NetworkTarget))]
[JsonSerializable(typeof(NewInvitation))]
[JsonSerializable(typeof(NodeCompareRequest))]
[JsonSerializable(typeof(NodeReference))]
[JsonSerializable(typeof(NodesQuestion))]
[JsonSerializable(typeof(OfferSource))]
[JsonSerializable(typeof(OfferTarget))]
[JsonSerializable(typeof(PathTarget))]
[JsonSerializable(typeof(PathsQuestion))]
[JsonSerializable(typeof(PauseRequest))]
[JsonSerializable(typeof(PauseTarget))]
[JsonSerializable(typeof(PlanAnswer))]
[JsonSerializable(typeof(PlanRequest))]
[JsonSerializable(typeof(PlannedRestore))]
[JsonSerializable(typeof(PrefetchRequest))]
[JsonSerializable(typeof(ProjectVolume))]
[JsonSerializable(typeof(RebalanceProgress))]
[JsonSerializable(typeof(RebalanceQuery))]
[JsonSerializable(typeof(RebalanceTarget))]
[JsonSerializable(typeof(ReceiveTarget))]
[JsonSerializable(typeof(RegistryImage))]
[JsonSerializable(typeof(RemovalTarget))]
[JsonSerializable(typeof(RenamedVolume))]
[JsonSerializable(typeof(RestoreRequest))]
[JsonSerializable(typeof(RestoreStatus))]
[JsonSerializable(typeof(RestoreTarget))]
[JsonSerializable(typeof(RollbackConfirmation))]
[JsonSerializable(typeof(RollbackPreview))]
[JsonSerializable(typeof(RollbackRequest))]
[JsonSerializable(typeof(RoomAnswer))]
[JsonSerializable(typeof(RoomRequest))]
[JsonSerializable(typeof(SendTarget))]
[JsonSerializable(typeof(SetAsideAnswer))]
[JsonSerializable(typeof(SetAsideRequest))]
[JsonSerializable(typeof(SitesQuery))]
[JsonSerializable(typeof(HostFirewalls.ClosedPortsQuery))]
[JsonSerializable(typeof(SnapshotTarget))]
[JsonSerializable(typeof(StackManifest))]
[JsonSerializable(typeof(StackServiceTarget))]
[JsonSerializable(typeof(StageTarget))]
[JsonSerializable(typeof(StoppedServices))]
[JsonSerializable(typeof(SwarmRestoreQuery))]
[JsonSerializable(typeof(TakenSnapshot))]
[JsonSerializable(typeof(TrafficReport))]
[JsonSerializable(typeof(TransferEvent))]
[JsonSerializable(typeof(TurnAnswer))]
[JsonSerializable(typeof(TurnRequest))]
[JsonSerializable(typeof(UpdatedNetwork))]
[JsonSerializable(typeof(VolumeComparison))]
[JsonSerializable(typeof(VolumeProgress))]
[JsonSerializable(typeof(VolumeSettings))]
[JsonSerializable(typeof(VolumeSize))]
[JsonSerializable(typeof(VolumeWithId))]
[JsonSerializable(typeof(VolumesQuestion))]
[JsonSerializable(typeof(WhyAnswer))]
[JsonSerializable(typeof(WhyQuery))]
[JsonSerializable(typeof(WhyTarget))]
internal sealed partial class FeatureJson : JsonSerializerContext
{
    public static WireJson Wire => field ??= new(Default);
}
