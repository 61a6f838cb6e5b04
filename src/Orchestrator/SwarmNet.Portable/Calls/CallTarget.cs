using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace SwarmNet.EngineApi;

/// <summary>
/// Turns a call's target into a path with a query, and back. A property fills the path's value of its name, or else a parameter, so
/// <c>DryRun</c> is <c>dry-run</c>. Null is left out, and so is false unless the property is nullable. A list repeats its parameter,
/// bytes are hexadecimal, and an object is JSON.
/// </summary>
internal static class CallTarget
{
    public static string NameOf(JsonPropertyInfo property) =>
        char.IsLower(property.Name[0]) ? property.Name : JsonNamingPolicy.KebabCaseLower.ConvertName(property.Name);

    /// <summary>Whether the target's constructor needs a text for it.</summary>
    public static bool IsRequired(JsonPropertyInfo property) =>
        property.PropertyType == typeof(string) && property.AssociatedParameter is { HasDefaultValue: false, IsNullable: false };

    public static string Write(Call call, object target)
    {
        var properties = target is string or None ? [] : call.Json.TypeOf(target.GetType()).Properties.ToList();
        var path = new StringBuilder();
        foreach (var segment in call.Pattern.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            path.Append('/').Append(segment[0] == '{' ? Escape(TakeValue(segment.Trim('{', '}', '*')), segment[^2] == '*') : segment);
        }

        var separator = '?';
        foreach (var property in properties)
        {
            foreach (var text in TextsOf(call, property, property.Get!(target)))
            {
                path.Append(separator).Append(NameOf(property)).Append('=').Append(Uri.EscapeDataString(text));
                separator = '&';
            }
        }

        return path.ToString();

        string TakeValue(string name)
        {
            if (target is string only)
            {
                return only;
            }

            var property = properties.Single(one => NameOf(one) == name);
            properties.Remove(property);
            return (string)property.Get!(target)!;
        }
    }

    /// <param name="call">Has the target's type.</param>
    /// <param name="valuesOf">Gives the path's value of a name, or else the values of that parameter.</param>
    /// <exception cref="ApiException">A value is missing, or is not of its property's type.</exception>
    public static T Read<T>(Call call, Func<string, IReadOnlyList<string?>> valuesOf)
    {
        var (type, members) = (call.Json.TypeOf<T>(), new JsonObject());
        foreach (var property in type.Properties)
        {
            var (name, values) = (NameOf(property), valuesOf(NameOf(property)));
            if (property.PropertyType == typeof(List<string>))
            {
                members[property.Name] = new JsonArray([.. values.Select(value => JsonValue.Create(value ?? ""))]);
            }
            else if (values is [{ Length: > 0 } text, ..])
            {
                members[property.Name] = ValueOf(call, property.PropertyType, name, text);
            }
            else if (values.Count == 0 && IsRequired(property) && !call.IsBetweenNodes)
            {
                throw new ApiException(400, $"the request lacks the parameter {name}");
            }
            else if (!property.PropertyType.IsValueType)
            {
                members[property.Name] = property.IsGetNullable ? null : "";
            }
        }

        return members.Deserialize(type)!;
    }

    // Names of images have colons and at signs, which a node's tunnel refuses when they are escaped.
    private static string Escape(string value, bool hasSlashes) => Uri.EscapeDataString(value)
        .Replace("%3A", ":", StringComparison.Ordinal).Replace("%40", "@", StringComparison.Ordinal)
        .Replace("%2F", hasSlashes ? "/" : "%2F", StringComparison.Ordinal);

    private static IEnumerable<string> TextsOf(Call call, JsonPropertyInfo property, object? value) => value switch
    {
        null => [],
        false when property.PropertyType == typeof(bool) => [],
        bool isSet => [isSet ? "1" : "0"],
        string text => [text],
        List<string> texts => texts,
        byte[] bytes => [Convert.ToHexStringLower(bytes)],
        IFormattable number => [number.ToString(null, CultureInfo.InvariantCulture)],
        _ => [JsonSerializer.Serialize(value, call.Json.TypeOf(property.PropertyType))],
    };

    private static JsonNode? ValueOf(Call call, Type type, string name, string text)
    {
        if (type == typeof(string))
        {
            return text;
        }

        if (type == typeof(bool) || type == typeof(bool?))
        {
            return Grammar.BooleanText.Parse(text) ?? throw new ApiException(400, $"invalid value for {name}: {text}; use 1 or 0");
        }

        try
        {
            if (type == typeof(byte[]))
            {
                return Convert.ToBase64String(Convert.FromHexString(text));
            }

            var json = Encoding.UTF8.GetBytes(char.IsAsciiLetter(text[0]) ? JsonValue.Create(text).ToJsonString() : text);
            return JsonSerializer.SerializeToNode(call.Json.Read(json, type), call.Json.TypeOf(type));
        }
        catch (Exception error) when (error is JsonException or FormatException)
        {
            throw new ApiException(400, $"invalid value for {name}: {text}");
        }
    }
}
