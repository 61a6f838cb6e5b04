using Docker.DotNet.Models;
using Version = Docker.DotNet.Models.Version;

namespace SwarmNet.Cli.Objects;

/// <summary>A secret or a config. The times are as the engine wrote them, because <c>--pretty</c> prints the nanoseconds.</summary>
internal sealed record EngineSecret(string ID, Version Version, string CreatedAt, string UpdatedAt, SwarmSecretSpec Spec)
{
    public string Name => Spec.Name ?? "";
}
