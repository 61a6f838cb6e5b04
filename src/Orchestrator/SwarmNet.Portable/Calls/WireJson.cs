using System.Buffers;
using System.Collections;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;

namespace SwarmNet.EngineApi;

/// <summary>
/// Reads and writes the types of a generated context by the rules of Docker's API. A member that is left out when it has its default
/// value is also left out when it is empty. A null counts as absent, unless the context respects nullable annotations.
/// </summary>
internal sealed class WireJson(JsonSerializerContext context)
{
    private readonly JsonSerializerOptions _options = new(context.Options) { TypeInfoResolver = context.WithAddedModifier(OmitEmpty) };

    public JsonTypeInfo TypeOf(Type type) => _options.GetTypeInfo(type);

    public JsonTypeInfo<T> TypeOf<T>() => (JsonTypeInfo<T>)TypeOf(typeof(T));

    /// <exception cref="JsonException">The text is not of that type.</exception>
    public T Read<T>(ReadOnlySpan<byte> utf8) => (T)Read(utf8, typeof(T));

    /// <inheritdoc cref="Read{T}(ReadOnlySpan{byte})"/>
    public T Read<T>(JsonNode? node) => Read<T>(System.Text.Encoding.UTF8.GetBytes(node?.ToJsonString() ?? "{}"));

    /// <inheritdoc cref="Read{T}(ReadOnlySpan{byte})"/>
    public object Read(ReadOnlySpan<byte> utf8, Type type)
    {
        const string NoUnicode = "a text is not valid Unicode";
        if (!Utf8.IsValid(utf8))
        {
            throw new JsonException(NoUnicode);
        }

        try
        {
            return JsonSerializer.Deserialize(_options.RespectNullableAnnotations ? utf8 : WithoutNulls(utf8, type), TypeOf(type))
                ?? throw new JsonException("it is null");
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            throw new JsonException(NoUnicode, error);
        }
    }

    public byte[] ToBytes<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, TypeOf<T>());

    public JsonNode ToNode<T>(T value) => JsonSerializer.SerializeToNode(value, TypeOf<T>())!;

    private static void OmitEmpty(JsonTypeInfo type)
    {
        foreach (var property in type.Properties)
        {
            if (property is { PropertyType.IsValueType: false, ShouldSerialize: { } isWritten } && !isWritten(null!, null))
            {
                property.ShouldSerialize = static (_, value) => value is not (null or "" or ICollection { Count: 0 });
            }
        }
    }

    private ReadOnlySpan<byte> WithoutNulls(ReadOnlySpan<byte> utf8, Type type)
    {
        var copy = new ArrayBufferWriter<byte>(utf8.Length + 1);
        using (var writer = new Utf8JsonWriter(copy))
        {
            Copy(JsonElement.Parse(utf8), type, writer);
        }

        return copy.WrittenSpan;
    }

    /// <summary>Docker's objects inside a value stay as they are, because their own readers know Go's rules.</summary>
    private void Copy(JsonElement value, Type? declared, Utf8JsonWriter writer)
    {
        var type = declared is null ? null : TypeOf(declared);
        switch (value.ValueKind, type?.Kind)
        {
            case (JsonValueKind.Object, JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary):
                writer.WriteStartObject();
                foreach (var member in value.EnumerateObject())
                {
                    CopyMember(member.Name, member.Value, type!, writer);
                }

                writer.WriteEndObject();
                break;
            case (JsonValueKind.Array, JsonTypeInfoKind.Enumerable):
                writer.WriteStartArray();
                foreach (var item in value.EnumerateArray())
                {
                    if (item.ValueKind != JsonValueKind.Null)
                    {
                        Copy(item, type!.ElementType, writer);
                    }
                }

                writer.WriteEndArray();
                break;
            default:
                writer.WriteRawValue(JsonMarshal.GetRawUtf8Value(value), skipInputValidation: true);
                break;
        }
    }

    private void CopyMember(string name, JsonElement value, JsonTypeInfo parent, Utf8JsonWriter writer)
    {
        if (value.ValueKind != JsonValueKind.Null)
        {
            writer.WritePropertyName(name);
            var property = parent.Properties.FirstOrDefault(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            Copy(value, parent.ElementType ?? property?.PropertyType, writer);
        }
        else if (parent.ElementType == typeof(string))
        {
            // In Go, a label that is null is an empty one.
            writer.WriteString(name, "");
        }
    }
}
