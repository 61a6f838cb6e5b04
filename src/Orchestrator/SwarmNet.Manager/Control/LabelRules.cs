using SwarmNet.Grammar.Labels;

namespace SwarmNet.Manager.Control;

/// <summary>Applies the <see cref="LabelRegistry"/> to labels that are about to be written.</summary>
internal static class LabelRules
{
    /// <summary>Refuses a label that has a wrong value or place, unless the object is stored with just that label.</summary>
    public static void Check(LabelTargets target, IDictionary<string, string>? labels, IDictionary<string, string>? stored = null)
    {
        foreach (var label in labels?.AsEnumerable() ?? [])
        {
            if (LabelRegistry.Refusal(target, label.Key, label.Value) is { } refusal && stored?.Contains(label) != true)
            {
                throw Refuse.Invalid(refusal);
            }
        }
    }
}
