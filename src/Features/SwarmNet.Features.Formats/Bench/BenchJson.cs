using System.Text.Json.Serialization;
using SwarmNet.EngineApi;
using SwarmNet.Features.Bench.Load;
using SwarmNet.Features.Bench.Reports;

namespace SwarmNet.Features.Bench;

/// <summary>Asks a node to listen: in a task, or on the host if <c>Task</c> is empty.</summary>
internal sealed record ServeOrder(string Task, bool IsLoopback, int Port, string Key, int Streams, double Seconds);

/// <summary>Where a node listens. The address is that of its host.</summary>
internal sealed record ServeAnswer(string Address, int Port, int UdpPort);

/// <summary>Asks a node for a sample: from a task, or from the host if <c>Task</c> is empty.</summary>
internal sealed record MeasureOrder(string Task, LoadOrder Load);

/// <summary>The step that a run begins, and how many of its samples are done.</summary>
internal sealed record BenchProgress(string Text, int Done, int Total);

/// <summary>One line of the answer to <c>POST /swarmnet/bench</c>. The last line has the report.</summary>
internal sealed record BenchMessage(BenchProgress? Progress = null, BenchReport? Report = null) : IStreamEvent
{
    bool IStreamEvent.IsEnd => Report is not null;
}

[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNameCaseInsensitive = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(BenchHostQuery))]
[JsonSerializable(typeof(BenchRequest))]
[JsonSerializable(typeof(BenchMessage))]
[JsonSerializable(typeof(ServeOrder))]
[JsonSerializable(typeof(ServeAnswer))]
[JsonSerializable(typeof(MeasureOrder))]
internal sealed partial class BenchJson : JsonSerializerContext
{
    public static WireJson Wire => field ??= new(Default);
}
