using System.Text.Json.Serialization;

namespace SwarmNet.Agent.Migration;

/// <summary>The <c>container.json</c> of state format 1. Everything else about the container is in <c>task.pb</c> beside it.</summary>
internal sealed record Format1Container(
    string Id,
    string? TaskId,
    string ImageId,
    DateTimeOffset Created,
    IReadOnlyList<string> Command,
    IReadOnlyList<string> Environment,
    string Hostname,
    string WorkingFolder,
    string User,
    string Lower,
    string NetworkNamespace,
    string BootId,
    DateTimeOffset? StartedAt,
    DateTimeOffset? FinishedAt,
    int ExitCode,
    string Error);

[JsonSerializable(typeof(Format1Container))]
internal sealed partial class Format1Json : JsonSerializerContext;
