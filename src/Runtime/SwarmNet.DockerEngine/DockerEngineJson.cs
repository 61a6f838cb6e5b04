using System.Text.Json.Serialization;
using SwarmNet.Engine.Containers;

namespace SwarmNet.DockerEngine;

[JsonSerializable(typeof(JoinedNetwork))]
[JsonSerializable(typeof(HostOptions))]
internal sealed partial class DockerEngineJson : JsonSerializerContext;
