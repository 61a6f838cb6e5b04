using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace SwarmNet.Features.Planning;

/// <summary>The fields in which two specifications differ, by their JSON: what the API can show is compared without being listed here.</summary>
internal static class JsonDifference
{
    /// <summary>Compares the <c>Spec</c> members that <paramref name="write"/> makes of both.</summary>
    public static List<FieldChange> Of<T>(T before, T after, Action<Utf8JsonWriter, string, T> write)
    {
        List<FieldChange> changes = [];
        Compare(changes, "", "", Parse(before), Parse(after));
        return changes;

        JsonElement Parse(T value)
        {
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
            {
                json.WriteStartObject();
                write(json, "Spec", value);
                json.WriteEndObject();
            }

            return JsonElement.Parse(buffer.WrittenSpan).GetProperty("Spec");
        }
    }

    /// <summary>Compares two maps, key by key.</summary>
    public static IEnumerable<FieldChange> OfMaps(string path, IReadOnlyDictionary<string, string> before, IReadOnlyDictionary<string, string> after) =>
        before.Keys.Union(after.Keys).Order(StringComparer.Ordinal)
            .Select(key => new FieldChange($"{path}[{key}]", before.GetValueOrDefault(key), after.GetValueOrDefault(key))).Where(change => change.From != change.To);

    private static void Compare(List<FieldChange> changes, string path, string name, JsonElement before, JsonElement after)
    {
        var kind = Text(before) is null ? after.ValueKind : before.ValueKind;

        // The global modes say all by being there; the words of a command mean nothing one by one.
        if (kind == JsonValueKind.Object && name is not ("Global" or "GlobalJob"))
        {
            var (from, to) = (Members(before), Members(after));
            var isMap = name is "Labels" or "Options" or "Sysctls" or "DriverOpts";
            foreach (var key in from.Keys.Union(to.Keys).Order(StringComparer.Ordinal))
            {
                Compare(changes, isMap ? $"{path}[{key}]" : path.Length > 0 ? $"{path}.{key}" : key, key, from.GetValueOrDefault(key), to.GetValueOrDefault(key));
            }
        }
        else if (kind == JsonValueKind.Array && name is not ("Command" or "Args" or "Test"))
        {
            CompareLists(changes, path, name, Items(name, before), Items(name, after));
        }
        else if (Text(before) != Text(after))
        {
            changes.Add(new FieldChange(path, Text(before), Text(after)));
        }
    }

    private static void CompareLists(List<FieldChange> changes, string path, string name, OrderedDictionary<string, JsonElement> before, OrderedDictionary<string, JsonElement> after)
    {
        var count = changes.Count;
        foreach (var key in before.Keys.Union(after.Keys))
        {
            var (from, to) = (before.GetValueOrDefault(key), after.GetValueOrDefault(key));
            var field = Key(name, before.ContainsKey(key) ? from : to) is null ? path : $"{path}[{key}]";
            if (from.ValueKind == JsonValueKind.Object && to.ValueKind == JsonValueKind.Object)
            {
                Compare(changes, field, "", from, to);
            }
            else if (Text(from) != Text(to))
            {
                changes.Add(name == "Env" ? new FieldChange(field, Value(from), Value(to)) : new FieldChange(field, Text(from), Text(to)));
            }
        }

        // The orchestrator replaces tasks for that, too.
        if (changes.Count == count && !before.Keys.SequenceEqual(after.Keys))
        {
            changes.Add(new FieldChange($"{path} (order)", string.Join(", ", before.Keys), string.Join(", ", after.Keys)));
        }

        static string? Value(JsonElement variable) => Text(variable)?.Split('=', 2) is { } parts ? parts.ElementAtOrDefault(1) ?? "(no value)" : null;
    }

    private static OrderedDictionary<string, JsonElement> Items(string name, JsonElement list)
    {
        OrderedDictionary<string, JsonElement> items = [];
        Dictionary<string, int> seen = [];
        foreach (var item in list.ValueKind == JsonValueKind.Array ? list.EnumerateArray().ToList() : [])
        {
            var key = Key(name, item) ?? Text(item) ?? "";
            for (var unique = key; !items.TryAdd(unique, item);)
            {
                unique = $"{key} #{seen[key] = seen.GetValueOrDefault(key, 1) + 1}";
            }
        }

        return items;
    }

    /// <summary>What makes a member of a list the same one in both; null where only its whole value does.</summary>
    private static string? Key(string list, JsonElement item) => list switch
    {
        "Env" => item.GetString()!.Split('=', 2)[0],
        "Mounts" or "Networks" => Member(item, "Target"),
        "Secrets" => Member(item, "SecretName"),
        "Configs" => Member(item, "ConfigName"),
        "Ulimits" => Member(item, "Name"),
        "Ports" => $"{Member(item, "TargetPort")}/{Member(item, "Protocol")}",
        _ => null,
    };

    private static string? Member(JsonElement item, string name) => item.TryGetProperty(name, out var value) ? Text(value) : null;

    private static Dictionary<string, JsonElement> Members(JsonElement value) =>
        value.ValueKind == JsonValueKind.Object ? value.EnumerateObject().ToDictionary(member => member.Name, member => member.Value) : [];

    private static string? Text(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Undefined or JsonValueKind.Null => null,
        JsonValueKind.String => value.GetString(),
        _ => value.GetRawText(),
    };
}
