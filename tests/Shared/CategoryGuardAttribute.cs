using System.Text;
using System.Text.RegularExpressions;
using NUnit.Framework.Interfaces;
using NUnit.Framework.Internal;

[assembly: CategoryGuard]

namespace SwarmNet.Testing;

/// <summary>Skips each test that needs root, changes the machine or is long, unless the filter names its category.</summary>
/// <remarks>
/// VSTest joins the filter of a settings file to <c>--filter</c> with "and", so a settings file cannot make that exception. NUnit does not
/// show the filter to a test assembly, so <c>Directory.Build.targets</c> passes it as a parameter. Nothing is skipped without that
/// parameter, which is how <c>test.sh</c>, the guest and Wine run a built assembly.
/// </remarks>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed partial class CategoryGuardAttribute : NUnitAttribute, IApplyToTest, ITestAction
{
    public ActionTargets Targets => ActionTargets.Suite;

    private static string? Filter =>
        TestContext.Parameters["FilterInBase64"] is { } encoded ? Encoding.UTF8.GetString(Convert.FromBase64String(encoded)) : null;

    public void ApplyToTest(Test test)
    {
        if (Filter is { } filter)
        {
            Guard(test, filter);
        }
    }

    public void BeforeTest(ITest test)
    {
        // Which tests the filter selects is known only afterwards.
    }

    /// <summary>Says what to add to the filter, because the console shows a skipped test without its reason.</summary>
    public void AfterTest(ITest test)
    {
        if (Filter is not { } filter)
        {
            return;
        }

        var selected = TestsOf(TestExecutionContext.CurrentContext.CurrentResult);
        foreach (string category in selected.Select(one => MissingCategory(TestTree.CategoriesOf(one), filter)).OfType<string>().Distinct())
        {
            TestContext.Error.WriteLine(
                $"Tests of the category {category} were skipped. For them, add &TestCategory={category} to the filter (tests/README.md).");
        }
    }

    /// <summary>The category that the filter must name before a test with these categories runs, or null if the test may run.</summary>
    internal static string? MissingCategory(IEnumerable<string> categories, string filter)
    {
        // Most long tests need root too, and whoever asks for root's tests does not expect to wait for hours.
        string[] keys = categories.Contains("Long") ? ["Long"] : [.. categories.Intersect(["Kernel", "Peers", "Guest"])];
        var named = NamedCategory().Matches(filter).Select(match => match.Groups[1].Value);
        return keys.Intersect(named).Any() ? null : keys.FirstOrDefault();
    }

    private static void Guard(Test test, string filter)
    {
        // A whole fixture must be skipped as such, or NUnit still runs its set-up.
        var leaves = TestTree.Leaves(test).ToList();
        if (leaves.Count > 0 && leaves.TrueForAll(leaf => MissingCategory(TestTree.CategoriesOf(leaf), filter) is not null))
        {
            test.RunState = RunState.Ignored;
            test.Properties.Set(PropertyNames.SkipReason, "The filter does not name this test's category.");
            return;
        }

        foreach (Test child in test.Tests.Cast<Test>())
        {
            Guard(child, filter);
        }
    }

    private static IEnumerable<ITest> TestsOf(ITestResult result) =>
        result.Test.IsSuite ? result.Children.SelectMany(TestsOf) : [result.Test];

    [GeneratedRegex(@"Category\s*=\s*(\w+)", RegexOptions.IgnoreCase)]
    private static partial Regex NamedCategory();
}
