using System.Security.Cryptography;
using System.Text;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary>
/// The label <c>swarmnet.stack.protections</c>, which says where the protections of a service or network came from. An entry is
/// <c>NAME=DIGEST</c> for a value of the stack's files, or <c>NAME=audit</c> for an empty list that <c>stack audit</c> has put in.
/// </summary>
internal sealed class ProtectionRecord(string? text = null)
{
    private const string Audit = "audit";

    private readonly SortedDictionary<string, string> _entries = new(
        (text ?? "").Split(',').Select(entry => entry.Split('=')).Where(parts => parts.Length == 2).DistinctBy(parts => parts[0])
            .ToDictionary(parts => parts[0], parts => parts[1]),
        StringComparer.Ordinal);

    public bool IsFromFiles(LabelDefinition label, string value) => _entries.GetValueOrDefault(NameOf(label)) == Digest(value);

    public bool IsFromAudit(LabelDefinition label, string? value) => value == "none" && _entries.GetValueOrDefault(NameOf(label)) == Audit;

    public void SetFromFiles(LabelDefinition label, string value) => _entries[NameOf(label)] = Digest(value);

    public void SetFromAudit(LabelDefinition label) => _entries[NameOf(label)] = Audit;

    public override string ToString() => string.Join(',', _entries.Select(entry => $"{entry.Key}={entry.Value}"));

    private static string NameOf(LabelDefinition label) => label.Name[LabelRegistry.Prefix.Length..];

    private static string Digest(string value) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)), 0, 6);
}
