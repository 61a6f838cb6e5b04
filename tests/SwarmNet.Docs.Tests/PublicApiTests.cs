namespace SwarmNet.Docs.Tests;

/// <summary>
/// <c>tests/ApiCompat</c> compares the packages with the baseline release. <c>tests/ApiCompat/added.txt</c> lists all public API that is
/// newer, so every release is covered, whatever history a clone has.
/// </summary>
public sealed class PublicApiTests
{
    private const string Baseline = "4e793e41";
    private const string RecordCommand = "SWARMNET_REWRITE=1 SWARMNET_TEST_FILTER=PublicApiTests ./test.sh --quick Docs";

    private static readonly string s_list = Path.Combine(Package.Repository, "tests", "ApiCompat", "added.txt");

    private static readonly Lazy<HashSet<string>> s_current =
        new(() => PublicApi.Of([.. Package.All.Select(package => Path.Combine(AppContext.BaseDirectory, $"{package.Id}.dll"))]));

    [Test]
    public void Recorded_API_is_kept()
    {
        if (File.ReadAllLines(s_list).Except(s_current.Value).ToList() is [_, ..] missing)
        {
            Assert.Fail($"This API was released and must stay. Add an overload instead of changing it:\n{string.Join('\n', missing)}");
        }
    }

    [Test]
    public void New_API_is_recorded()
    {
        var folder = Path.Combine(Package.Repository, "artifacts", "api", Baseline);
        if (!Directory.Exists(folder))
        {
            Assert.Ignore($"There are no assemblies of release {Baseline}. Build tests/ApiCompat in a clone with the whole history.");
        }

        var added = s_current.Value.Except(PublicApi.Of(Directory.GetFiles(folder, "*.dll"))).ToList();
        if (Environment.GetEnvironmentVariable("SWARMNET_REWRITE") == "1")
        {
            File.WriteAllLines(s_list, File.ReadAllLines(s_list).Union(added).Order(StringComparer.Ordinal));
        }

        if (added.Except(File.ReadAllLines(s_list)).ToList() is [_, ..] unrecorded)
        {
            Assert.Fail($"This API is new. Make it internal, or record it for good with: {RecordCommand}\n{string.Join('\n', unrecorded)}");
        }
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

    private static List<string> Lines(string code) => [.. PublicApi.Of(SampleCompiler.Compile(code).Assembly)];
}
