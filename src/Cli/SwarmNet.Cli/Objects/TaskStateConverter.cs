using System.Text.Json;
using System.Text.Json.Serialization;
using Docker.DotNet.Models;

namespace SwarmNet.Cli.Objects;

/// <summary>The engine's words for task states. An unknown word reads as a state that has none.</summary>
internal sealed class TaskStateConverter : JsonConverter<TaskState>
{
    // These are in the order of the enumeration.
    private static readonly string[] s_words =
        "new allocated pending assigned accepted preparing ready starting running complete shutdown failed rejected remove orphaned"
            .Split(' ');

    public static string WordOf(TaskState? state) => state >= 0 ? s_words[(int)state] : "";

    public override TaskState Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        (TaskState)Array.IndexOf(s_words, reader.GetString());

    public override void Write(Utf8JsonWriter writer, TaskState value, JsonSerializerOptions options) =>
        writer.WriteStringValue(WordOf(value));
}
