using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Json;

namespace SwarmNet.EngineApi.Mapping;

/// <summary>
/// The fields of a new container that Docker shows as they were sent. Tools such as Ansible compare them with what they would send, and
/// recreate the container if they differ.
/// </summary>
internal static class SentFields
{
    private static readonly string[] s_lists =
    [
        "Binds", "CapAdd", "CapDrop", "DeviceCgroupRules", "Dns", "DnsOptions", "DnsSearch", "ExtraHosts", "GroupAdd", "SecurityOpt",
        "VolumesFrom",
    ];

    // These are shown from what was parsed, unless they were left out.
    private static readonly string[] s_parsed = ["Devices", "Ulimits", "PortBindings"];

    /// <summary>JSON by field name. The reader has checked the types of the fields that have an effect.</summary>
    public static Dictionary<string, string> Read(GoObject config, GoObject host)
    {
        var sent = s_lists.ToDictionary(name => name, name => host.Raw(name) ?? "null");
        foreach (var name in s_parsed.Where(name => !host.Has(name)))
        {
            sent[name] = "null";
        }

        sent["Mounts"] = host.HasItems("Mounts") ? WithoutZeroValues(JsonElement.Parse(host.Raw("Mounts")!))!.ToJsonString() : "";
        Keep(host, host.String, "ContainerIDFile", "VolumeDriver", "Cgroup", "UsernsMode", "Isolation", "Runtime");
        Keep(host, name => host.Int64(name), "CpuCount", "CpuPercent");
        Keep(host, host.Bool, "PublishAllPorts");
        if (host.HasItems("DeviceRequests"))
        {
            sent["DeviceRequests"] = host.Raw("DeviceRequests")!;
        }

        Keep(config, config.Bool, "AttachStdin", "AttachStdout", "AttachStderr", "ArgsEscaped", "NetworkDisabled");
        Keep(config, config.Strings, "OnBuild");
        Keep(config, config.String, "MacAddress");
        Keep(config, name => config.Object(name, name), "Volumes");
        if (config.Has("Entrypoint") && config.Words("Entrypoint") is [] or [""])
        {
            sent["Entrypoint"] = config.Words("Entrypoint") is [] ? "[]" : "null";
        }

        return sent;

        void Keep<T>(GoObject body, Func<string, T> check, params ReadOnlySpan<string> names)
        {
            foreach (var name in names)
            {
                _ = check(name);
                if (body.Raw(name) is not (null or "\"\"") and var raw)
                {
                    sent[name] = raw;
                }
            }
        }
    }

    /// <summary>Writes a field as it was sent, and says whether it was. An empty text stands for a field that is left out.</summary>
    public static bool TryWrite(Utf8JsonWriter json, HostOptions host, string name)
    {
        if (host.Sent.TryGetValue(name, out var raw) && raw.Length > 0)
        {
            json.WritePropertyName(name);
            json.WriteRawValue(raw);
        }

        return raw is not null;
    }

    /// <summary>Writes a field as it was sent, or else with this JSON.</summary>
    public static void Write(Utf8JsonWriter json, HostOptions host, string name, string otherwise)
    {
        if (!TryWrite(json, host, name))
        {
            json.WritePropertyName(name);
            json.WriteRawValue(otherwise);
        }
    }

    /// <summary>Go's <c>omitempty</c>.</summary>
    private static JsonNode? WithoutZeroValues(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => new JsonArray([.. value.EnumerateArray().Select(WithoutZeroValues)]),
        JsonValueKind.Object => new JsonObject(value.EnumerateObject().Reverse().DistinctBy(field => field.Name).Reverse()
            .Where(field => field.Value.GetRawText() is not ("null" or "false" or "0" or "\"\""))
            .Select(field => KeyValuePair.Create(
                field.Name, field.Name is "Labels" or "Options" ? JsonNode.Parse(field.Value.GetRawText())
                    : WithoutZeroValues(field.Value)))),
        _ => JsonValue.Create(value),
    };
}
