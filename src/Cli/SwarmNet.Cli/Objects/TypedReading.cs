using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Objects;

/// <summary>
/// Reads the engine's answers as the types of <see cref="EngineJson"/>. A member that is declared non-nullable is never null afterwards:
/// if the engine has left it out or sent null, it is an empty text, list or object. An answer of another shape is a
/// <see cref="CliException"/>.
/// </summary>
internal static class TypedReading
{
    private static readonly JsonSerializerOptions s_options = new(EngineJson.Default.Options)
    {
        TypeInfoResolver = EngineJson.Default.WithAddedModifier(FillAbsentMembers),
        Converters = { new TimeConverter(), new TaskStateConverter() },
    };

    public static JsonSerializerOptions Options => s_options; // BRIDGE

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
            var type = (JsonTypeInfo<T>)s_options.GetTypeInfo(typeof(T));
            try
            {
                return json.Exists ? json.Element.Deserialize(type)! : (T)EmptyOf(type);
            }
            catch (JsonException error)
            {
                throw new CliException($"the daemon's answer cannot be read as {typeof(T).Name}: unexpected value at {error.Path}");
            }
        }

        public T? ReadOrNull<T>()
            where T : class => json.Exists ? json.Read<T>() : null;

        /// <summary>The elements of an array; none when it is absent.</summary>
        public List<T> ReadAll<T>() => json.Items().ConvertAll(item => item.Read<T>());
    }

    extension(IDictionary<string, string>? map)
    {
        /// <summary>The value of a label or an option; empty when it is absent.</summary>
        public string ValueOf(string key) => map is not null && map.TryGetValue(key, out var value) ? value ?? "" : "";

        public bool Has(string key) => map?.ContainsKey(key) == true;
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
