using System.Globalization;

namespace SwarmNet.Overlay.Counting;

/// <summary>A namespace's protocol counters; 0 for one that is not there.</summary>
/// <param name="snmp">Contents of <c>/proc/net/snmp</c> or <c>netstat</c>: per protocol a line of names and a line of values.</param>
/// <param name="snmp6">Contents of <c>/proc/net/snmp6</c>: a name and a value per line; null without IPv6.</param>
internal sealed class SnmpCounters(string? snmp, string? snmp6)
{
    private readonly string[] _lines = $"{snmp}\n{snmp6}".Split('\n');

    public long this[string protocol, string name] => Starting(protocol) is [var names, var values] ? Number(values.ElementAtOrDefault(Array.IndexOf(names, name))) : 0;

    public long this[string name6] => Starting(name6) is [[.., var value]] ? Number(value) : 0;

    public static long Number(string? text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long value) ? value : 0;

    private List<string[]> Starting(string word) => [.. _lines.Where(line => line.StartsWith(word, StringComparison.Ordinal)).Select(static line => line.Split(' ', '\t'))];
}
