using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using SwarmNet.Compose.Export;
using SwarmNet.Compose.Yaml;

namespace SwarmNet.Compose.Conversion;

/// <summary><c>pre_stop</c> as <see cref="StackLabels.PreStop"/>, and back.</summary>
internal static class PreStopLabel
{
    /// <summary>Null without hooks.</summary>
    public static string? Of(Option hooks)
    {
        if (hooks.Items.Find(hook => hook["command"].Texts is null or ["", ..]) is { } empty)
        {
            throw empty.Error("\"command\" is empty");
        }

        return hooks.Items.Count > 0 ? Write(hooks) : null;
    }

    /// <summary>Null unless the hooks would give this very label again: any other stays a label.</summary>
    public static Node? Export(string? label)
    {
        if (label is not ['[', '{', ..])
        {
            return null;
        }

        try
        {
            using var json = JsonDocument.Parse(label);
            var hooks = ToNode(json.RootElement);
            return hooks.Items.All(hook => hook["command"]?.Items is [{ Text.Length: > 0 }, ..]) && Write(new Option(hooks)) == label ? hooks : null;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or ArgumentException)
        {
            return null;
        }
    }

    private static Node ToNode(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Array => Node.List(default, json.EnumerateArray().Select(ToNode)),
        JsonValueKind.Object => Values.Map(json.EnumerateObject().Select(field => (field.Name, (Node?)ToNode(field.Value)))) ?? Values.Empty,
        _ => Node.Scalar(default, json.GetString() ?? ""),
    };

    private static string Write(Option hooks)
    {
        var bytes = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(bytes, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        json.WriteStartArray();
        foreach (var hook in hooks.Items)
        {
            json.WriteStartObject();
            json.WriteStartArray("command");
            hook["command"].Texts!.ForEach(json.WriteStringValue);
            json.WriteEndArray();
            foreach (var option in new[] { hook["user"], hook["working_dir"] }.Where(option => option.Text is not null))
            {
                json.WriteString(option.Key, option.Text);
            }

            if (hook["environment"].Pairs is { } environment)
            {
                json.WriteStartObject("environment");
                environment.ToList().ForEach(variable => json.WriteString(variable.Key, variable.Value));
                json.WriteEndObject();
            }

            _ = hook.Among("privileged", "false");
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.Flush();
        return Encoding.UTF8.GetString(bytes.WrittenSpan);
    }
}
