using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace SwarmNet.Docs.Tests;

/// <summary>
/// NuGet restores an older package beside a newer dependency, so the internal API that one package uses of another is released too.
/// <c>tests/ApiCompat/internals.txt</c> lists it for all releases, and only grows.
/// </summary>
public sealed class SharedInternalsTests
{
    private const string RecordCommand = "SWARMNET_REWRITE=1 SWARMNET_TEST_FILTER=SharedInternalsTests ./test.sh --quick Docs";
    private const string Grant = """[assembly: System.Runtime.CompilerServices.InternalsVisibleTo("User")]""";

    private static readonly TimeSpan s_timeLimit = TimeSpan.FromMinutes(10);
    private static readonly string s_folder = Path.Combine(Package.Repository, "tests", "ApiCompat");
    private static readonly string s_list = Path.Combine(s_folder, "internals.txt");
    private static readonly MetadataReference s_runtime = MetadataReference.CreateFromFile(typeof(object).Assembly.Location);

    private static readonly Lazy<List<CompiledAssembly>> s_current =
        new(() => [.. Package.All.Select(package => CompiledAssembly.Read(Path.Combine(AppContext.BaseDirectory, $"{package.Id}.dll")))]);

    /// <summary>The commits that <c>tests/ApiCompat</c> lists, the latest first.</summary>
    private static IEnumerable<string> Releases => ReleaseItems.SelectMany(CommitsOf);

    private static IEnumerable<XElement> ReleaseItems => XDocument.Load(Path.Combine(s_folder, "ApiCompat.csproj")).Descendants("Release");

    [Test]
    public void Recorded_internals_are_kept()
    {
        var recorded = File.ReadAllLines(s_list);
        Assert.That(recorded, Is.Not.Empty);
        if (SharedInternals.BrokenBy(s_current.Value, recorded) is [_, ..] broken)
        {
            Assert.Fail("Released packages use this internal API. Keep it and its InternalsVisibleTo, if only as a forwarder in the "
                + $"package's Compatibility folder:\n{string.Join('\n', broken)}");
        }
    }

    [Test]
    public void Internals_in_use_are_recorded() =>
        AssertRecorded(s_current.Value, $"Avoid it, or record it for good with: {RecordCommand}");

    [TestCaseSource(nameof(Releases))]
    [Category("Long")]
    public void What_the_packages_of_a_release_use_of_each_other_is_kept(string commit)
    {
        List<CompiledAssembly> released = [.. Directory.GetFiles(Build(commit), "*.dll").Select(CompiledAssembly.Read)];
        AssertRecorded(released, "Run this test with SWARMNET_REWRITE=1 to record it.");

        var used = SharedInternals.UsedAmong(released, CompiledAssembly.Reach.Everyone);
        Assert.That(used, Is.Not.Empty);
        var accepted = ChangedFields(commit);
        var broken = SharedInternals.BrokenBy(s_current.Value, used)
            .Where(line => !accepted.Exists(field => line.Contains($": {field} = ", StringComparison.Ordinal)));
        Assert.That(string.Join('\n', broken), Is.Empty);
    }

    /// <summary>Each program is the first one of the README, as it was released.</summary>
    [TestCase("SwarmNet.Compose")]
    [TestCase("SwarmNet.Dns.Linux")]
    [TestCase("SwarmNet.Engine")]
    [TestCase("SwarmNet.Raft")]
    [Category("Kernel")]
    [Category("Long")]
    public void A_package_of_the_latest_release_runs_beside_current_dependencies(string package)
    {
        var commit = Releases.First();
        var released = Path.Combine(Build(commit), $"{package}.dll");

        // This prints the file, in whichever folder the release has it.
        var readme = Command.Run(
            "git", s_timeLimit, "git", "-C", Package.Repository, "grep", "-h", "", commit, "--", $"*/{package}/README.md");
        SampleRunner.RunWith(ReadmeSample.Parse(package, readme).First(sample => sample.IsRun), released);
    }

    [TestCase("static class C { public static void M(int a) { } }", "M(int", "M(long", "class U { void N() => C.M(1); }")]
    [TestCase("static class C { public static void M(int a) { } }", "int a", "int a, int b = 0", "class U { void N() => C.M(1); }")]
    [TestCase("static class C { public static int M() => 0; }", "int", "long", "class U { void N() => C.M(); }")]
    [TestCase("class C { public void M() { } }", "void", "static void", "class U { void N(C c) => c.M(); }")]
    [TestCase("public class C { internal void M() { } }", "internal", "private", "class U { void N(C c) => c.M(); }")]
    [TestCase("public class C { internal void M() { } }", "internal", "protected", "class U { void N(C c) => c.M(); }")]
    [TestCase("public class C { internal void M() { } }", Grant, "", "class U { void N(C c) => c.M(); }")]
    [TestCase("public class C { internal int P { get; set; } }", "set", "init", "class U { void N(C c) => c.P = 1; }")]
    [TestCase("public class C { internal int F; }", "int F", "long F", "class U { int N(C c) => c.F; }")]
    [TestCase("public class C { internal class D { } }", "internal", "private", "class U { object N() => typeof(C.D); }")]
    [TestCase("class C<T> { public void M(T a) { } }", "T a", "in T a", "class U { void N(C<int> c) => c.M(1); }")]
    [TestCase("class C { public void M<T>() { } }", "()", "() where T : class", "class U { void N(C c) => c.M<int>(); }")]
    [TestCase("class C { public int F; }", "C {", "C : B; class B {", "class U { int N(C c) => c.F; }")]
    [TestCase("class C { }", "class", "struct", "class U { void N(C c) { } }")]
    [TestCase("class C { public C() { } }", "class", "abstract class", "class U { object N() => new C(); }")]
    [TestCase("class C : System.Exception { }", ": System.Exception", "", "class U { void N(C c) => throw c; }")]
    [TestCase("enum E { A, B }", "A, B", "B, A", "class U { E N() => E.A; }")]
    [TestCase("class C { }", "class", "sealed class", "class U : C { }")]
    [TestCase("interface I { }", "{ }", "{ void M(); }", "class U : I { }")]
    [TestCase("interface I { void M(int a); }", "int a", "long a", "class U : I { public void M(int a) { } }")]
    [TestCase("public class C { internal virtual void M() { } }", "virtual", "", "class U : C { internal override void M() { } }")]
    [TestCase("class B { internal virtual void M() { } } class C : B { }", "virtual", "", "class U : C { internal override void M() { } }")]
    public void A_breaking_change_is_found(string owner, string before, string after, string user) =>
        Assert.That(BrokenByChange(owner, before, after, user), Is.Not.Empty);

    [TestCase("public class C { internal void M() { } }", "internal", "public", "class U { void N(C c) => c.M(); }")]
    [TestCase("class C { public void M() { } void O() { } }", "void O()", "public void M(int a)", "class U { void N(C c) => c.M(); }")]
    [TestCase("class C { public void M() { } public void O() { } }", "O()", "P()", "class U { void N(C c) => c.M(); }")]
    [TestCase("class C { protected void M() { } }", "protected", "public", "class U : C { void N() => M(); }")]
    [TestCase("class C { public void M(int a) { } }", "C { public void M(int", "C : B<int>; class B<T> { public void M(T",
        "class U { void N(C c) => c.M(1); }")]
    [TestCase("enum E { A, B }", "B", "B, C", "class U { E N() => E.A; }")]
    public void A_compatible_change_passes(string owner, string before, string after, string user) =>
        Assert.That(BrokenByChange(owner, before, after, user), Is.Empty);

    private static void AssertRecorded(IReadOnlyList<CompiledAssembly> assemblies, string remedy)
    {
        var used = SharedInternals.UsedAmong(assemblies);
        if (Environment.GetEnvironmentVariable("SWARMNET_REWRITE") == "1")
        {
            File.WriteAllLines(s_list, File.ReadAllLines(s_list).Union(used).Order(StringComparer.Ordinal));
        }

        if (used.Except(File.ReadAllLines(s_list)).ToList() is [_, ..] unrecorded)
        {
            Assert.Fail($"This use of another package's internal API is not in {s_list}. {remedy}\n{string.Join('\n', unrecorded)}");
        }
    }

    /// <summary>Builds the packages of a release once, and returns their folder.</summary>
    private static string Build(string commit)
    {
        var packages = ReleaseItems.Single(item => CommitsOf(item).Contains(commit)).Attribute("Packages")!.Value.Split(' ');
        Command.Run(
            $"The build of release {commit}, which needs the whole git history,",
            s_timeLimit,
            Path.Combine(Package.Repository, "scripts", "api-baseline.sh"),
            [$"{commit}-runnable", .. packages.Select(name => $"SwarmNet.{name}")]);
        return Path.Combine(Package.Repository, "artifacts", "api", $"{commit}-runnable");
    }

    /// <summary>The constants whose new values <c>tests/ApiCompat</c> accepts. Later releases have those values too.</summary>
    private static List<string> ChangedFields(string commit)
    {
        var file = Path.Combine(s_folder, $"{commit}.xml");
        var targets = File.Exists(file) ? XDocument.Load(file).Descendants("Target").Select(target => target.Value) : [];
        return [.. targets.Where(target => target.StartsWith("F:", StringComparison.Ordinal)).Select(target => target["F:".Length..])];
    }

    private static string[] CommitsOf(XElement item) => item.Attribute("Include")!.Value.Split(';');

    private static List<string> BrokenByChange(string owner, string before, string after, string user)
    {
        var released = Compile("Owner", Grant + owner);
        var lines = SharedInternals.UsedAmong([new(released), new(Compile("User", user, MetadataReference.CreateFromImage(released)))]);
        Assert.That(lines, Is.Not.Empty);
        Assert.That(SharedInternals.BrokenBy([new(released)], lines), Is.Empty);
        return SharedInternals.BrokenBy([new(Compile("Owner", (Grant + owner).Replace(before, after, StringComparison.Ordinal)))], lines);
    }

    private static byte[] Compile(string name, string code, params MetadataReference[] references)
    {
        using var image = new MemoryStream();
        var options = new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary);
        var result = CSharpCompilation.Create(name, [CSharpSyntaxTree.ParseText(code)], [s_runtime, .. references], options).Emit(image);
        Assert.That(result.Success, Is.True, string.Join('\n', result.Diagnostics));
        return image.ToArray();
    }
}
