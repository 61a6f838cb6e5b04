using System.Text.RegularExpressions;
using NUnit.Framework.Interfaces;
using NUnit.Framework.Internal;

namespace SwarmNet.Testing;

/// <summary>Tests whose full name matches a pattern; without one, the guest tests of this run: the long ones, or all others.</summary>
internal sealed class GuestFilter(Regex? pattern) : TestFilter
{
    /// <summary><c>test.sh --changed</c> or <c>--part</c> asks only for the tests whose full name has one of these.</summary>
    private static readonly string[] s_words =
        (Environment.GetEnvironmentVariable("SWARMNET_GUEST_WORDS") ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <inheritdoc/>
    public override bool Match(ITest test) =>
        !test.IsSuite && (pattern?.IsMatch(test.FullName) ?? (Has(test, GuestFixtureAttribute.Category) && Has(test, "Long") == IsLongRun
            && (s_words.Length == 0 || s_words.Any(word => test.FullName.Contains(word, StringComparison.Ordinal)))));

    /// <inheritdoc/>
    public override TNode AddToXml(TNode parentNode, bool recursive) => parentNode.AddElement("filter");

    private static bool IsLongRun => Environment.GetEnvironmentVariable("SWARMNET_LONG") == "1";

    private static bool Has(ITest test, string category) => TestTree.CategoriesOf(test).Contains(category);
}
