using System.Text.Json;
using System.Text.Json.Serialization;
using Docker.DotNet.Models;

namespace SwarmNet.DockerEngine;

/// <summary>
/// Generated for the one of Docker.DotNet's types that is sent: its own serializer is for three hundred of them, and would be a quarter of the whole program. Two properties
/// have converters that are not public (SYSLIB1220): the console's size is never set, and <see cref="ContainerRequest.ToJson"/> takes care of the other.
/// </summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, Converters = [typeof(NanosecondsConverter)])]
[JsonSerializable(typeof(CreateContainerParameters))]
internal sealed partial class RequestJson : JsonSerializerContext;

/// <summary>The engine's durations: whole numbers of nanoseconds.</summary>
internal sealed class NanosecondsConverter : JsonConverter<TimeSpan>
{
    public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => TimeSpan.FromTicks(reader.GetInt64() / TimeSpan.NanosecondsPerTick);

    public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Ticks * TimeSpan.NanosecondsPerTick);
}
