using System.Text.RegularExpressions;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>Replaces what each engine chooses freely (IDs, addresses, random ports, times) with names that are the same for both.</summary>
internal sealed partial class Pseudonyms(string hostName)
{
    private readonly Dictionary<string, string> _names = [];

    /// <summary>Names an ID, unless it has a name already.</summary>
    public void NameId(string id, string name) => _names.TryAdd(id.Replace("sha256:", "", StringComparison.Ordinal)[..12], $"<{name}>");

    /// <summary>Names an address after its latest owner. The one that operations ask for stays as it is.</summary>
    public void NameAddress(string address, string name)
    {
        if (address != "172.28.1.200")
        {
            _names[address] = $"<{name}>";
        }
    }

    public string Replace(string text) => Chosen().Replace(text.Replace(hostName, "HOST", StringComparison.Ordinal), match =>
        match.Groups["id"].Success ? _names.GetValueOrDefault(match.Value[..12], "ID")
        : match.Groups["address"].Success ? _names.GetValueOrDefault(match.Value, match.Value)
        : match.Groups["time"].Success ? "TIME"
        : match.Groups["mac"].Success ? "MAC" : "99999");

    [GeneratedRegex(
        @"\b(?:(?<id>[0-9a-f]{12}(?:[0-9a-f]{52})?)\b|(?<address>172\.\d+\.\d+\.\d+)|(?<time>2\d{3}-\d\d-\d\dT[\d:.]+(?:Z|[+-][\d:]+))"
        + @"|(?<mac>(?:[0-9a-f]{2}:){5}[0-9a-f]{2})|(?<=(?:HostPort"":""|PublicPort"":))\d{5})")]
    private static partial Regex Chosen();
}
