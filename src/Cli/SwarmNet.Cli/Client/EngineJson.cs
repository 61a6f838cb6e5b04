using System.Text.Json.Serialization;
using Docker.DotNet.Models;

namespace SwarmNet.Cli.Client;

/// <summary>
/// The types of the engine's requests, and those that <see cref="TypedReading"/> reads its answers as. Docker.DotNet's own serializer is
/// not public, and knows three hundred types more. A folder may add its own types in another part of this class.
/// </summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Converters = [typeof(NanosecondsConverter)])]
[JsonSerializable(typeof(AuthConfig))]
[JsonSerializable(typeof(ClusterListing<ContainerSummary>))]
[JsonSerializable(typeof(ClusterListing<ImageSummary>))]
[JsonSerializable(typeof(ContainerDetails))]
[JsonSerializable(typeof(ContainerSummary))]
[JsonSerializable(typeof(CreateContainerResponse))]
[JsonSerializable(typeof(DistributionInspectResponse))]
[JsonSerializable(typeof(EngineInfo))]
[JsonSerializable(typeof(EngineNode))]
[JsonSerializable(typeof(EngineSecret))]
[JsonSerializable(typeof(EngineService))]
[JsonSerializable(typeof(ImageDetails))]
[JsonSerializable(typeof(ImageLayer))]
[JsonSerializable(typeof(ImageSummary))]
[JsonSerializable(typeof(Commands.ImageUpload.SavedConfig))]
[JsonSerializable(typeof(Commands.ImageUpload.SavedFiles))]
[JsonSerializable(typeof(NetworkConnectParameters))]
[JsonSerializable(typeof(NetworkDisconnectParameters))]
[JsonSerializable(typeof(NetworkResponse))]
[JsonSerializable(typeof(NetworksCreateParameters))]
[JsonSerializable(typeof(NodeUpdateParameters))]
[JsonSerializable(typeof(PruneReport))]
[JsonSerializable(typeof(ServiceCreateResponse))]
[JsonSerializable(typeof(ServiceSpec))]
[JsonSerializable(typeof(Spec))]
[JsonSerializable(typeof(SwarmConfig))]
[JsonSerializable(typeof(SwarmConfigSpec))]
[JsonSerializable(typeof(SwarmInitParameters))]
[JsonSerializable(typeof(SwarmInspectResponse))]
[JsonSerializable(typeof(SwarmJoinParameters))]
[JsonSerializable(typeof(SwarmSecretSpec))]
[JsonSerializable(typeof(SwarmUnlockParameters))]
[JsonSerializable(typeof(TaskResponse))]
[JsonSerializable(typeof(VolumeResponse))]
[JsonSerializable(typeof(VolumesCreateParameters))]
[JsonSerializable(typeof(VolumesListResponse))]
internal sealed partial class EngineJson : JsonSerializerContext;
