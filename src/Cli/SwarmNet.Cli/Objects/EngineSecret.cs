using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;
using Version = Docker.DotNet.Models.Version;

namespace SwarmNet.Cli.Objects;

/// <summary>A secret or a config. The times are as the engine wrote them, because <c>--pretty</c> prints the nanoseconds.</summary>
internal sealed record EngineSecret(string ID, Version Version, string CreatedAt, string UpdatedAt, SwarmSecretSpec Spec) : IKeepsAnswer
{
    [JsonIgnore]
    public Json Answer { get; set; } = Json.Absent;

    public string Name => Spec.Name ?? "";
}
