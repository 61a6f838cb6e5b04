using NUnit.Framework.Api;
using NUnit.Framework.Interfaces;
using NUnit.Framework.Internal;

namespace SwarmNet.Testing;

/// <summary>The tests of this assembly, as NUnit finds them.</summary>
internal static class TestTree
{
    private static readonly Lazy<ITest> s_root =
        new(() => new DefaultTestAssemblyBuilder().Build(typeof(TestTree).Assembly, new Dictionary<string, object>()));

    public static IEnumerable<string> NamesIn(string category) =>
        Leaves(s_root.Value).Where(test => CategoriesOf(test).Contains(category)).Select(test => test.FullName);

    public static IEnumerable<ITest> Leaves(ITest test) => test.IsSuite ? test.Tests.SelectMany(Leaves) : [test];

    /// <summary>A test's own categories, and those of its method and fixture.</summary>
    public static IEnumerable<string> CategoriesOf(ITest? test) =>
        test is null ? [] : test.Properties[PropertyNames.Category].Cast<string>().Union(CategoriesOf(test.Parent));
}
