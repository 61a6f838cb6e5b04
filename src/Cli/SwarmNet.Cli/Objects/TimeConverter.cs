using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Objects;

/// <summary>The engine's RFC 3339 times, in UTC. A text that is no time reads as the earliest one.</summary>
internal sealed class TimeConverter : JsonConverter<DateTime>
{
    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        PrettyTime.Parse(reader.GetString()).UtcDateTime;

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) => writer.WriteStringValue(value);
}
