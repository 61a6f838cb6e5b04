using System.Text.Json;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>What one engine shows after a step: values by subject and key. Zero values are left out, as Go's clients cannot tell.</summary>
internal sealed class Observation : Dictionary<(string Subject, string Key), string>
{
    public static string Sorted(IEnumerable<string> values) => string.Join(", ", values.Order(StringComparer.Ordinal));

    /// <summary>Adds each leaf under its path. A list is one value, sorted unless its order has a meaning.</summary>
    public void AddJson(string subject, string key, JsonElement value)
    {
        var name = key[(key.LastIndexOf('.') + 1)..];
        if (value.ValueKind == JsonValueKind.Object && name is "Volumes" or "ExposedPorts" or "Ports" or "Networks")
        {
            Put(subject, key, Sorted(value.EnumerateObject().Select(field => field.Name)));
        }

        if (value.ValueKind == JsonValueKind.Object)
        {
            foreach (var field in value.EnumerateObject())
            {
                AddJson(subject, key.Length == 0 ? field.Name : $"{key}.{field.Name}", field.Value);
            }
        }
        else if (value.ValueKind == JsonValueKind.Array && name == "Mounts" && !key.StartsWith("HostConfig", StringComparison.Ordinal))
        {
            foreach (var mount in value.EnumerateArray())
            {
                AddJson(subject, $"{key}.{mount.GetProperty("Destination")}", mount);
            }
        }
        else
        {
            Put(subject, key, name is "Args" or "Cmd" or "Entrypoint" && value.ValueKind == JsonValueKind.Array
                ? string.Join(", ", value.EnumerateArray().Select(item => item.GetRawText())) : TextOf(value));
        }
    }

    /// <summary>Adds the lines of a report of <c>witness.c</c>.</summary>
    public void AddReport(string subject, string report)
    {
        var lines = report.Split('\n').Select(line => line.TrimEnd('\r').Split('=', 2)).Where(parts => parts.Length == 2);
        foreach (var values in lines.GroupBy(parts => parts[0], parts => parts[1]))
        {
            this[(subject, "inside." + values.Key)] = Sorted(values.Distinct());
        }
    }

    public void Put(string subject, string key, string value)
    {
        if (value.Length > 0)
        {
            this[(subject, key)] = value;
        }
    }

    private static string TextOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => Sorted(value.EnumerateArray().Select(TextOf).Where(text => text.Length > 0)),
        JsonValueKind.Object => string.Join(' ', value.EnumerateObject().Select(field => $"{field.Name}:{TextOf(field.Value)}")
            .Where(text => text[^1] != ':').Order(StringComparer.Ordinal)),
        JsonValueKind.String => value.GetString() is { } text and not "0001-01-01T00:00:00Z" ? text : "",
        _ => value.GetRawText() is var raw and not ("0" or "false" or "null") ? raw : "",
    };
}
