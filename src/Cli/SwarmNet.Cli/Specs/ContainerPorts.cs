using System.Globalization;
using System.Text.Json.Nodes;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Specs;

/// <summary>Ports of a container that <c>--publish</c> and <c>--expose</c> ask for, as the engine's maps by <c>80/tcp</c>.</summary>
internal sealed class ContainerPorts
{
    /// <summary>What other containers may expect to reach.</summary>
    public JsonObject Exposed { get; } = [];

    /// <summary>Where each is on the host; an empty port is chosen by the engine.</summary>
    public JsonObject Bindings { get; } = [];

    public ContainerPorts(IEnumerable<string> published, IEnumerable<string> exposed)
    {
        foreach (var spec in published.Select(Short).Select(PortSpec.Parse))
        {
            Publish(spec);
        }

        foreach (var text in exposed)
        {
            var slash = text.IndexOf('/', StringComparison.Ordinal);
            if (text.Contains(':', StringComparison.Ordinal))
            {
                throw new FormatException($"invalid port format for --expose: {text}");
            }

            var range = PortRange.Parse(slash < 0 ? text : text[..slash]) ?? throw new FormatException($"invalid range format for --expose: {text}");
            for (var port = range.First; port <= range.Last; port++)
            {
                Exposed[Key(port, slash < 0 ? "tcp" : text[(slash + 1)..])] = new JsonObject();
            }
        }
    }

    private void Publish(PortSpec spec)
    {
        for (var i = 0u; i < spec.Container.Count; i++)
        {
            var key = Key(spec.Container.First + i, spec.Protocol);
            var host = spec.Host is null ? ""
                : spec.Container.Count == 1 && spec.Host.Count > 1 ? string.Create(CultureInfo.InvariantCulture, $"{spec.Host.First}-{spec.Host.Last}")
                : (spec.Host.First + i).ToString(CultureInfo.InvariantCulture);
            Exposed[key] = new JsonObject();
            if (Bindings[key] is not JsonArray bindings)
            {
                Bindings[key] = bindings = [];
            }

            bindings.Add((JsonNode)new JsonObject { ["HostIp"] = spec.Address, ["HostPort"] = host });
        }
    }

    /// <summary>The long form, <c>published=8080,target=80,protocol=udp</c>, in the short one.</summary>
    private static string Short(string text)
    {
        if (!text.Contains('=', StringComparison.Ordinal))
        {
            return text;
        }

        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var field in text.Split(','))
        {
            var key = KeyValue.Cut(field, out var value);
            fields[key] = value is null || key.Length == 0 ? throw new FormatException($"invalid publish opts format (should be name=value but got '{field}')") : value;
        }

        return $"{fields.GetValueOrDefault("published")}:{fields.GetValueOrDefault("target")}/{fields.GetValueOrDefault("protocol", "tcp")}";
    }

    private static string Key(uint port, string protocol) => string.Create(CultureInfo.InvariantCulture, $"{port}/{protocol}");
}
