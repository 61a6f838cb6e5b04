using System.Text.Json;
using System.Text.Json.Serialization;

namespace SwarmNet.EngineApi;

/// <summary>Writes a time as Docker does, such as <c>2026-11-21T00:31:45.74Z</c>.</summary>
internal sealed class UtcTimeConverter : JsonConverter<DateTimeOffset>
{
    public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        reader.GetDateTimeOffset();

    public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.UtcDateTime);
}
