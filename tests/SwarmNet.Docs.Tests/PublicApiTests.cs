namespace SwarmNet.Docs.Tests;

/// <summary>The packages keep the API that the docs of the latest release show. Their other public members may change.</summary>
public sealed class PublicApiTests
{
    private const string Library = """
        public class Shown { public Result Call(Option[] options) => null; public void Other() { } [Obsolete] public void Call() { } }
        public class Result { public int Count => 0; public int Rest => 0; }
        public class Option { }
        public class Unused { public void Call() { } }
        public static class Extensions { public static void Extend(this int number) { } }
        """;

    // Each of these breaks has a step in the changelog.
    private static readonly string[] s_accepted = [];

    [Test]
    [Category("Slow")]
    public void The_API_that_the_releases_docs_show_is_kept()
    {
        Release.Require();
        var code = Release.Samples.Where(file => file.Path.EndsWith(".cs", StringComparison.Ordinal));
        HashSet<string> names =
        [
            .. Release.Pages.SelectMany(page => DocumentedApi.NamesInPage(page.Text)),
            .. code.SelectMany(file => DocumentedApi.NamesInCode(file.Text)),
        ];
        var promised = PublicApi.Describe(DocumentedApi.Select(PublicApi.Read(Release.BuildAssemblies()), names));
        var current = PublicApi.Read([.. Package.All.Select(package => Path.Combine(AppContext.BaseDirectory, $"{package.Id}.dll"))]);
        var missing = promised.Except(PublicApi.Describe(current)).ToList();

        Assert.That(promised, Has.Some.Contains("RaftCluster"));
        Assert.That(s_accepted, Is.SubsetOf(missing), "An accepted break no longer occurs. Remove it from the list.");
        if (missing.Except(s_accepted).ToList() is [_, ..] broken)
        {
            Assert.Fail($"The docs of {Release.Commit} show this API. Keep it, or see CONTRIBUTING.md:\n{string.Join('\n', broken)}");
        }
    }

    [TestCase("`Shown`", "Shown Shown.Shown()")]
    [TestCase("`Shown.Call` has a `Count`", "Shown Shown.Shown() Shown.Call(Option[]) Option Result Result.Count.get")]
    [TestCase("```csharp run\n1.Extend();\n```\nShown `Call`", "Extensions Extensions.Extend(int)")]
    [TestCase("```text\nShown\n```\nUnused", "")]
    public void Docs_show_what_their_code_names_with_the_types_that_it_takes_or_returns(string page, string expected)
    {
        var selected = DocumentedApi.Select([SampleCompiler.Compile(Library).Assembly], DocumentedApi.NamesInPage(page).ToHashSet());

        Assert.That(
            selected.Select(symbol => symbol.ToString()), Is.EquivalentTo(expected.Split(' ', StringSplitOptions.RemoveEmptyEntries)));
    }

    [TestCase("public class C { public void M(int a) { } }", "public class C { public void M(long a) { } }")]
    [TestCase("public class C { public void M(int a) { } }", "public class C { public void M(int b) { } }")]
    [TestCase("public class C { public void M(int a) { } }", "public class C { public void M(int a, int b = 0) { } }")]
    [TestCase("public class C { public void M(int a) { } }", "public class C { public static void M(int a) { } }")]
    [TestCase("public class C { public int P { get; set; } }", "public class C { public int P { get; init; } }")]
    [TestCase("public class C { public int P { get; set; } }", "public class C { public long P { get; set; } }")]
    [TestCase("public class C { }", "public sealed class C { }")]
    [TestCase("public class C { }", "internal class C { }")]
    [TestCase("public class C : Exception { }", "public class C { }")]
    [TestCase("public interface I { }", "public interface I { void M(); }")]
    [TestCase("public enum E { A, B }", "public enum E { B, A }")]
    public void A_breaking_change_removes_a_line(string before, string after) =>
        Assert.That(Lines(before).Except(Lines(after)), Is.Not.Empty);

    [TestCase("public class C { public void M() { } }", "public class C { public void M() { } public void M(int a) { } }")]
    [TestCase("public class C { public int P { get; } }", "public class C { public int P { get; set; } }")]
    [TestCase("public sealed class C { }", "public class C : Exception { }")]
    [TestCase("public interface I { }", "public interface I { void M() { } }")]
    public void A_compatible_change_only_adds_lines(string before, string after) =>
        Assert.That(Lines(after), Is.SupersetOf(Lines(before)).And.Not.EquivalentTo(Lines(before)));

    private static HashSet<string> Lines(string code) => PublicApi.Describe([SampleCompiler.Compile(code).Assembly]);
}
