using System.Buffers;
using System.Text;
using System.Text.Json;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.Features.StackBackups;

namespace SwarmNet.Features;

/// <summary>Docker's objects inside the bodies of declared calls.</summary>
internal static class TypedBodies
{
    public static GoObject AsObject(this JsonElement value, string type) =>
        GoObject.Parse(Encoding.UTF8.GetBytes(value.GetRawText()), type);

    public static ServiceSpec AsService(this JsonElement value) =>
        ServiceSpecJson.Read(value.AsObject("ServiceSpec")) is { Task.Container: not null } spec ? spec
        : throw new ApiException(400, "each entry of Services needs a Spec with a container");

    public static ServiceEntry EntryOf(ServiceSpec spec) =>
        new() { Spec = Capture((json, name) => ServiceSpecJson.Write(json, name, spec))!.Value };

    /// <summary>The value of the member that <paramref name="write"/> writes; null if it writes none.</summary>
    public static JsonElement? Capture(Action<Utf8JsonWriter, string> write)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            write(json, "Value");
            json.WriteEndObject();
        }

        return JsonElement.Parse(text.WrittenSpan).TryGetProperty("Value", out var value) ? value : null;
    }
}
