using System.Globalization;
using Docker.DotNet.Models;

namespace SwarmNet.Compose;

/// <summary>The service's label that stands for <c>host_ip</c> of its ports, which the API has no field for: <c>PORT[-PORT]/PROTOCOL=ADDRESS</c>, separated by commas.</summary>
public static class HostIpLabel
{
    /// <summary>The label.</summary>
    public const string Name = "swarmnet.host-ip";

    /// <summary>Entries for these ports, neighbours as ranges. A port without a published number is <c>:TARGET</c>.</summary>
    public static IEnumerable<string> Entries(IEnumerable<(PortConfig Port, string HostIp)> ports) =>
        from port in ports
        group NumberOf(port.Port) by (Mark: MarkOf(port.Port), port.Port.Protocol, port.HostIp) into alike
        from run in alike.Distinct().Order().Index().GroupBy(number => number.Item - number.Index, number => number.Item)
        select $"{alike.Key.Mark}{run.First()}{(run.Count() > 1 ? $"-{run.Last()}" : "")}/{alike.Key.Protocol}={alike.Key.HostIp}";

    /// <summary>Whether an entry is for this port by name, not for all.</summary>
    public static bool Names(string entry, PortConfig port) => entry.Split('=') is [var key, _] && key.Split('/') is [var numbers, .. var protocol]
        && (protocol is [] || protocol[0] == port.Protocol) && numbers.StartsWith(':') == MarkOf(port).Length > 0 && numbers.TrimStart(':').Split('-') is var ends
        && uint.TryParse(ends[0], NumberStyles.None, CultureInfo.InvariantCulture, out var first) && uint.TryParse(ends[^1], NumberStyles.None, CultureInfo.InvariantCulture, out var last)
        && first <= NumberOf(port) && NumberOf(port) <= last;

    private static string MarkOf(PortConfig port) => port.PublishedPort > 0 ? "" : ":";

    private static long NumberOf(PortConfig port) => (port.PublishedPort > 0 ? port.PublishedPort : port.TargetPort) ?? 0;
}
