using System.Collections;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Objects;

/// <summary>
/// Reads the engine's answers as the types of <see cref="EngineJson"/>. A member that is declared non-nullable is never null afterwards,
/// and neither is an element of a list or map: if the engine has left it out or sent null, it is an empty text, list or object. An
/// answer of another shape is a <see cref="CliException"/>, unless the type is <see cref="IFromAnyNode"/>.
/// </summary>
internal static class TypedReading
{
    private static readonly JsonSerializerOptions s_options = new(EngineJson.Default.Options)
    {
        TypeInfoResolver = EngineJson.Default.WithAddedModifier(FillAbsentMembers).WithAddedModifier(FillNullElements),
        Converters = { new TimeConverter(), new TaskStateConverter() },
    };

    extension(EngineClient client)
    {
        public T Get<T>(string path, IEnumerable<KeyValuePair<string, string>>? headers = null) => client.Get(path, headers).Read<T>();

        /// <summary>The objects of an answer that is an array.</summary>
        public List<T> GetAll<T>(string path) => client.Get(path).ReadAll<T>();

        /// <summary>Posts JSON, and reads the answer as <typeparamref name="T"/>.</summary>
        public T Post<T>(string path, JsonNode? body = null, IEnumerable<KeyValuePair<string, string>>? headers = null) =>
            client.Post(path, body, headers).Read<T>();
    }

    extension(Json json)
    {
        /// <summary>An absent value reads as an empty object.</summary>
        public T Read<T>()
        {
            var value = (T)Deserialize(json, s_options.GetTypeInfo<T>());
            (value as IKeepsAnswer)?.Answer = json;
            return value;
        }

        public T? ReadOrNull<T>()
            where T : class => json.Exists ? json.Read<T>() : null;

        /// <summary>The elements of an array; none when it is absent.</summary>
        public List<T> ReadAll<T>() => json.Items().ConvertAll(item => item.Read<T>());
    }

    extension(IDictionary<string, string>? map)
    {
        /// <summary>The value of a label or an option; empty when it is absent.</summary>
        public string ValueOf(string key) => map is not null && map.TryGetValue(key, out var value) ? value : "";

        public bool Has(string key) => map?.ContainsKey(key) == true;
    }

    extension<TValue>(IDictionary<string, TValue>? map)
    {
        /// <summary>None when the map is absent.</summary>
        public IEnumerable<KeyValuePair<string, TValue>> Entries => map ?? Enumerable.Empty<KeyValuePair<string, TValue>>();
    }

    private static object Deserialize(Json json, JsonTypeInfo type)
    {
        try
        {
            return json.Exists ? json.Element.Deserialize(type)! : EmptyOf(type);
        }
        catch (JsonException) when (IsFromAnyNode(type.Type))
        {
            return WithoutMisfits(json, type)?.Deserialize(type) ?? EmptyOf(type);
        }
        catch (JsonException error)
        {
            throw new CliException($"the daemon's answer cannot be read as {type.Type.Name}: unexpected value at {error.Path}");
        }
    }

    private static bool IsFromAnyNode(Type type) =>
        type.IsAssignableTo(typeof(IFromAnyNode)) || Array.Exists(type.GenericTypeArguments, IsFromAnyNode);

    /// <summary>A copy of the parts that fit the type; null if the value itself does not.</summary>
    private static JsonNode? WithoutMisfits(Json json, JsonTypeInfo type)
    {
        switch (type.Kind, json.ValueKind)
        {
            case (JsonTypeInfoKind.Enumerable, JsonValueKind.Array):
                return new JsonArray([.. json.Items().Select(item => Fitting(item, type.ElementType)).OfType<JsonNode>()]);
            case (JsonTypeInfoKind.Object or JsonTypeInfoKind.Dictionary, JsonValueKind.Object):
                JsonObject members = [];
                foreach (var (name, value) in json.Properties())
                {
                    var declared = type.ElementType
                        ?? type.Properties.FirstOrDefault(one => one.Name == name && one.Set is not null)?.PropertyType;
                    if (Fitting(value, declared) is { } fitting)
                    {
                        members[name] = fitting;
                    }
                }

                return members;
            default:
                try
                {
                    return json.Element.Deserialize(type) is null ? null : JsonNode.Parse(json.Raw());
                }
                catch (JsonException)
                {
                    return null;
                }
        }

        static JsonNode? Fitting(Json part, Type? declared) =>
            declared is null ? null : WithoutMisfits(part, s_options.GetTypeInfo(declared));
    }

    private static void FillNullElements(JsonTypeInfo type)
    {
        if (type.ElementType is not { IsValueType: false } element || element == typeof(object) || type.Kind == JsonTypeInfoKind.None)
        {
            return;
        }

        type.OnDeserialized = value =>
        {
            if (value is IList list)
            {
                for (var i = 0; i < list.Count; i++)
                {
                    list[i] ??= EmptyOf(type.Options.GetTypeInfo(element));
                }
            }
            else if (value is IDictionary map)
            {
                foreach (var key in map.Keys.Cast<object>().Where(key => map[key] is null).ToList())
                {
                    map[key] = EmptyOf(type.Options.GetTypeInfo(element));
                }
            }
        };
    }

    private static void FillAbsentMembers(JsonTypeInfo type)
    {
        var members = type.Properties.Where(member => member is { IsGetNullable: false, PropertyType.IsValueType: false, Set: not null })
            .ToArray();
        if (members.Length == 0)
        {
            return;
        }

        type.OnDeserialized = value =>
        {
            foreach (var member in members)
            {
                if (member.Get!(value) is null)
                {
                    member.Set!(value, EmptyOf(type.Options.GetTypeInfo(member.PropertyType)));
                }
            }
        };
    }

    private static object EmptyOf(JsonTypeInfo type) => type.Type == typeof(string) ? ""
        : JsonSerializer.Deserialize(type.Kind == JsonTypeInfoKind.Enumerable ? "[]"u8 : "{}"u8, type)!;
}
