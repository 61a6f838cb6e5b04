using System.Globalization;
using System.Text.RegularExpressions;
using Docker.DotNet.Models;
using SwarmNet.Cli.Features;
using SwarmNet.Cli.Formatting;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Specs;

/// <summary>The value of <c>--publish</c>: <c>8080:80/tcp</c>, ranges, or <c>published=8080,target=80,mode=host</c>.</summary>
internal static class PortParser
{
    public static List<PortConfig> Parse(string text) => Parse(text, out var hostIp) is var ports && (hostIp.Length == 0 || CliFeature.All.Any(feature => feature.KeepsHostIp))
        ? ports
        : throw new FormatException("hostip is not supported");

    /// <summary>Also the address that they are to be published on, for which the API has no field; empty for none.</summary>
    public static List<PortConfig> Parse(string text, out string hostIp) =>
        // The long form is any text with a word on both sides of an equals sign.
        Regex.IsMatch(text, @"\w+=\w+(,\w+=\w+)*") ? [ParseLong(text, out hostIp)] : ParseShort(text, out hostIp);

    private static PortConfig ParseLong(string text, out string hostIp)
    {
        hostIp = "";
        uint target = 0, published = 0;
        string protocol = "tcp", mode = "ingress";
        foreach (var field in Csv.Fields(text))
        {
            var key = KeyValue.Cut(field.ToLowerInvariant(), out var value);
            if (value is null || key.Length == 0)
            {
                throw new FormatException($"invalid field: {field}");
            }

            switch (key)
            {
                case "protocol":
                    protocol = value is "tcp" or "udp" or "sctp" ? value : throw new FormatException($"invalid protocol value '{value}'");
                    break;
                case "mode":
                    mode = value is "ingress" or "host"
                        ? value
                        : throw new FormatException($"invalid publish mode value ({value}): must be either 'ingress' or 'host'");
                    break;
                case "target":
                    target = Port("target", value);
                    break;
                case "published":
                    published = Port("published", value);
                    break;
                case "host_ip":
                    hostIp = hostIp.Length == 0 && value.Length > 0 ? value.Trim('[', ']') : throw new FormatException("host_ip takes one address or subnet: publish the port again for another");
                    break;
                default:
                    throw new FormatException($"invalid field key: {key}");
            }
        }

        return target == 0 ? throw new FormatException("missing mandatory field 'target'") : Config(protocol, target, published, mode);
    }

    private static uint Port(string name, string value)
    {
        if (ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var port))
        {
            return port <= 65535 ? (uint)port : throw new FormatException($"invalid {name} port ({value}): value must be an integer: value out of range");
        }

        throw new FormatException($"invalid {name} port ({value}): value must be an integer: invalid syntax");
    }

    private static List<PortConfig> ParseShort(string text, out string hostIp)
    {
        (hostIp, var protocol, var container, var host) = PortSpec.Parse(text);
        var ports = new List<PortConfig>();
        if (host is not null && container.Count == 1)
        {
            for (var port = host.First; port <= host.Last; port++)
            {
                ports.Add(Config(protocol, container.First, port, "ingress"));
            }
        }
        else
        {
            for (var target = container.First; target <= container.Last; target++)
            {
                ports.Add(Config(protocol, target, host is null ? 0 : host.First + (target - container.First), "ingress"));
            }
        }

        return ports;
    }

    private static PortConfig Config(string protocol, uint target, uint published, string mode) =>
        new() { Protocol = protocol, TargetPort = target, PublishedPort = published == 0 ? null : published, PublishMode = mode };

    /// <summary>Order of ports in a spec after an update: by what identifies them, as Docker's CLI sorts them.</summary>
    public static string SortKey(PortConfig port) =>
        string.Create(CultureInfo.InvariantCulture, $"{port.PublishedPort ?? 0}:{port.TargetPort}:{port.Protocol}:{port.PublishMode}");
}
