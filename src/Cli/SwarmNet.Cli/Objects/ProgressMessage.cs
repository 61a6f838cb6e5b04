using System.Text.Json.Serialization;
using Docker.DotNet.Models;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Objects;

/// <summary>One line of the answer to a load, a pull, a push or a build.</summary>
internal sealed record ProgressMessage(
    [property: JsonPropertyName("error")] string Error,
    [property: JsonPropertyName("stream")] string Stream,
    [property: JsonPropertyName("status")] string Status,
    [property: JsonPropertyName("id")] string Id,
    [property: JsonPropertyName("progressDetail")] JSONProgress Progress) : IKeepsAnswer
{
    [JsonIgnore]
    public Json Answer { get; set; } = Json.Absent;

    /// <summary>The ID of a built image; null without an <c>aux</c> member, whose type depends on the builder.</summary>
    [JsonIgnore]
    public string? ImageId => Answer.At("aux") is { Exists: true } aux ? aux.Text("ID") : null;
}
