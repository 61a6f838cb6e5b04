using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Which parts of a service the <c>--…-rm</c> flags mean: by all that a part can be called where flags that add it, or lists, show it.</summary>
internal static class Removal
{
    /// <summary>References to objects without those meant by a name, an ID, or the beginning of one ID: in this order, as the engine finds objects.</summary>
    /// <param name="references">Of a spec.</param>
    /// <param name="meant">Values of the flag.</param>
    /// <param name="kind"><c>secret</c> or <c>config</c>, for the error text.</param>
    /// <param name="names">ID and name of a reference.</param>
    public static IEnumerable<T> WithoutObjects<T>(IEnumerable<T> references, IEnumerable<string> meant, string kind, Func<T, (string Id, string Name)> names)
    {
        var kept = references.ToList();
        foreach (var text in meant)
        {
            if (kept.RemoveAll(item => names(item).Name == text) > 0 || kept.RemoveAll(item => names(item).Id == text) > 0)
            {
                continue;
            }

            if (kept.Select(item => names(item).Id).Distinct().Count(id => id.StartsWith(text, StringComparison.Ordinal)) > 1)
            {
                throw new CliException($"multiple {kind}s of the service have an ID that begins with {text}: give more of it, or the name");
            }

            kept.RemoveAll(item => names(item).Id.StartsWith(text, StringComparison.Ordinal));
        }

        return kept;
    }

    /// <summary>Whether a flag's value means a variable, label or other pair: by its key, or written out as <c>KEY=VALUE</c>.</summary>
    public static bool IsPair(string meant, string key, string value) => meant == key || meant == $"{key}={value}";

    /// <summary>Whether a flag's value means a constraint; blanks around the operator do not count.</summary>
    public static bool IsConstraint(string meant, string constraint) => Tight(meant) == Tight(constraint);

    private static string Tight(string constraint)
    {
        var name = KeyValue.Cut(constraint, out var value);
        return value is null ? constraint.Trim() : $"{name.TrimEnd('!').Trim()}{(name.EndsWith('!') ? "!" : "")}={value.TrimStart('=').Trim()}";
    }
}
