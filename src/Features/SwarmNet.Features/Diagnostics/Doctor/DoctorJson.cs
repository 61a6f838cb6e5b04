using System.Text.Json.Serialization;

namespace SwarmNet.Features.Diagnostics.Doctor;

internal sealed record FactsQuestion(IReadOnlyList<string> Subnets, bool HasEncrypted)
{
    public const int MaxPorts = 32;

    /// <summary>What the node's firewall must let in.</summary>
    public IReadOnlyList<string>? Ports { get; init; }

    /// <summary>Whether the node is to try what a task needs.</summary>
    public bool WantsOutcomes { get; init; }
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(FactsQuestion))]
[JsonSerializable(typeof(HostFacts))]
[JsonSerializable(typeof(SurveyTarget))]
[JsonSerializable(typeof(ProbeEnd))]
[JsonSerializable(typeof(ProbeOrder))]
[JsonSerializable(typeof(ProbeResult))]
[JsonSerializable(typeof(bool[]))]
internal sealed partial class DoctorJson : JsonSerializerContext
{
    public static WireJson Wire => field ??= new(Default);
}
