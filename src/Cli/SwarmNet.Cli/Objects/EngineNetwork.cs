using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Objects;

internal sealed class EngineNetwork : NetworkResponse, IKeepsAnswer
{
    /// <summary>As the engine wrote it, because <c>network ls</c> prints the nanoseconds.</summary>
    public new string Created { get; set; } = "";

    [JsonIgnore]
    public Json Answer { get; set; } = Json.Absent;
}
