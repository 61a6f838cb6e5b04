using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace SwarmNet.EngineApi.Tests.Calls;

/// <summary>Describes the public calls in OpenAPI 3.0, which more generators read than 3.1.</summary>
internal sealed class OpenApiDocument
{
    private readonly SortedDictionary<string, (Type Type, JsonObject Schema)> _schemas = new(StringComparer.Ordinal);

    public static IEnumerable<DeclaredCall> PublicCalls => DeclaredCall.All.Where(declared => !declared.Call.IsBetweenNodes);

    public static string RolesOf(Call call) => (call.Rights & RouteRights.Everybody) switch
    {
        RouteRights.Everybody => "any",
        var rights => string.Join(", ", new[] { RouteRights.Admin, RouteRights.Operate, RouteRights.Deploy, RouteRights.ReadOnly }
            .Where(role => rights.HasFlag(role)).Select(role => JsonNamingPolicy.KebabCaseLower.ConvertName($"{role}"))),
    };

    public static string PathOf(Call call) => call.Pattern.Replace("*", "", StringComparison.Ordinal);

    public string Write()
    {
        var paths = new JsonObject();
        foreach (var declared in PublicCalls)
        {
            (paths[PathOf(declared.Call)] ??= new JsonObject())[declared.Call.Method.ToLowerInvariant()] = Operation(declared);
        }

        var document = JsonNode.Parse("""
            {
              "openapi": "3.0.3",
              "info": {
                "title": "SwarmNet",
                "version": "0.2.0",
                "description": "The calls that SwarmNet adds to the Docker Engine API. This file is generated from their declarations."
              },
              "servers": [{ "url": "http://localhost" }],
              "security": [{}, { "grant": [] }],
              "paths": {},
              "components": { "securitySchemes": { "grant": { "type": "http", "scheme": "bearer" } } }
            }
            """)!;
        var error = JsonNode.Parse("""{ "type": "object", "properties": { "message": { "type": "string" }, "code": { "type": "string" } } }""")!;
        document["paths"] = paths;
        document["components"]!["schemas"] =
            new JsonObject(_schemas.Select(one => KeyValuePair.Create(one.Key, (JsonNode?)one.Value.Schema))) { ["ApiError"] = error };
        var options = new JsonSerializerOptions { WriteIndented = true, Encoder = EngineApi.Json.GoJsonEncoder.Instance };
        return document.ToJsonString(options) + "\n";
    }

    private static JsonObject Reference(string name) => new() { ["$ref"] = $"#/components/schemas/{name}" };

    private static JsonObject Content(string mediaType, JsonObject schema) => new() { [mediaType] = new JsonObject { ["schema"] = schema } };

    private static JsonObject Described(JsonObject target, string text)
    {
        if (text.Length > 0)
        {
            // OpenAPI 3.0 ignores whatever stands beside a reference.
            target = target.ContainsKey("$ref") ? new() { ["allOf"] = new JsonArray(target) } : target;
            target["description"] = text;
        }

        return target;
    }

    private static JsonObject Scalar(Type type) => type switch
    {
        _ when type == typeof(string) => new() { ["type"] = "string" },
        _ when type == typeof(bool) => new() { ["type"] = "boolean" },
        _ when type == typeof(double) => new() { ["type"] = "number", ["format"] = "double" },
        _ when type == typeof(byte[]) => new() { ["type"] = "string", ["format"] = "byte" },
        _ when type == typeof(DateTimeOffset) || type == typeof(DateTime) => new() { ["type"] = "string", ["format"] = "date-time" },
        _ when type == typeof(JsonElement) || type == typeof(JsonObject) => new() { ["type"] = "object", ["additionalProperties"] = true },
        { IsEnum: true } => new() { ["type"] = "string", ["enum"] = new JsonArray([.. Enum.GetNames(type).Select(name => (JsonNode)name)]) },
        { IsPrimitive: true } => new() { ["type"] = "integer", ["format"] = type == typeof(int) || type == typeof(ushort) ? "int32" : "int64" },
        _ => throw new NotSupportedException($"{type} has no schema"),
    };

    private JsonObject Operation(DeclaredCall declared)
    {
        var call = declared.Call;
        var operation = new JsonObject
        {
            ["operationId"] = $"{declared.Group}_{declared.Field.Name}",
            ["tags"] = new JsonArray(declared.Group),
            ["description"] = $"{DocComments.Of(declared.Field)}\n\nRole: {RolesOf(call)}.",
            ["parameters"] = new JsonArray([.. Parameters(declared)]),
        };
        if (declared.Body != typeof(None))
        {
            operation["requestBody"] = new JsonObject { ["required"] = true, ["content"] = ContentOf(declared.Body, call, isEvent: false) };
        }

        var hasAnswer = declared.Answer != typeof(None);
        var success = new JsonObject { ["description"] = declared.IsStream ? "A stream of these events." : "Success." };
        if (hasAnswer)
        {
            success["content"] = ContentOf(declared.Answer, call, declared.IsStream);
        }

        operation["responses"] = new JsonObject
        {
            [hasAnswer ? $"{call.Status}" : "204"] = success,
            ["default"] = new JsonObject { ["description"] = "An error.", ["content"] = Content("application/json", Reference("ApiError")) },
        };
        return operation;
    }

    private JsonObject ContentOf(Type type, Call call, bool isEvent) => type == typeof(Stream)
        ? Content(call.MediaType, new() { ["type"] = "string", ["format"] = "binary" })
        : Content(isEvent ? call.MediaType : "application/json", Schema(type, call.Json));

    private IEnumerable<JsonObject> Parameters(DeclaredCall declared)
    {
        if (declared.Target == typeof(string))
        {
            yield return new() { ["name"] = declared.PathValues[0], ["in"] = "path", ["required"] = true, ["schema"] = Scalar(typeof(string)) };
        }

        foreach (var property in declared.Parameters)
        {
            var (name, isInPath) = (CallTarget.NameOf(property), declared.PathValues.Contains(CallTarget.NameOf(property)));
            var isJson = declared.Call.Json.TypeOf(property.PropertyType).Kind == JsonTypeInfoKind.Object && !property.PropertyType.IsValueType;
            var parameter = new JsonObject
            {
                ["name"] = name,
                ["in"] = isInPath ? "path" : "query",
                ["required"] = isInPath || CallTarget.IsRequired(property),
                ["schema"] = Schema(isJson ? typeof(string) : property.PropertyType, declared.Call.Json),
            };
            yield return Described(parameter, DocComments.Of((MemberInfo)property.AttributeProvider!));
        }
    }

    private JsonObject Schema(Type declared, WireJson json)
    {
        var type = json.TypeOf(Nullable.GetUnderlyingType(declared) ?? declared);
        return type.Kind switch
        {
            JsonTypeInfoKind.Enumerable => new() { ["type"] = "array", ["items"] = Schema(type.ElementType!, json) },
            JsonTypeInfoKind.Dictionary => new() { ["type"] = "object", ["additionalProperties"] = Schema(type.ElementType!, json) },
            JsonTypeInfoKind.Object => Reference(Define(type, json)),
            _ => Scalar(type.Type),
        };
    }

    private string Define(JsonTypeInfo type, WireJson json)
    {
        var name = type.Type.Name.Split('`')[0] + string.Concat(type.Type.GenericTypeArguments.Select(argument => argument.Name));
        if (_schemas.TryGetValue(name, out var known))
        {
            return known.Type == type.Type ? name : throw new NotSupportedException($"two types are named {name}");
        }

        var properties = new JsonObject();
        _schemas[name] = (type.Type, Described(new() { ["type"] = "object", ["properties"] = properties }, DocComments.Of(type.Type)));
        foreach (var property in type.Properties.Where(one => one is { Get: not null, IsExtensionData: false }))
        {
            var schema = Described(Schema(property.PropertyType, json), DocComments.Of((MemberInfo)property.AttributeProvider!));
            if (property.IsGetNullable && !schema.ContainsKey("$ref"))
            {
                schema["nullable"] = true;
            }

            properties[property.Name] = schema;
        }

        if (type.Properties.Where(one => one.IsRequired).Select(one => (JsonNode)one.Name).ToArray() is [_, ..] required)
        {
            _schemas[name].Schema["required"] = new JsonArray(required);
        }

        return name;
    }
}
