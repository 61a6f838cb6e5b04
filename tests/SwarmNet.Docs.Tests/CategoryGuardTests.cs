namespace SwarmNet.Docs.Tests;

/// <summary>The rule at the start of <c>tests/README.md</c>, which <see cref="CategoryGuardAttribute"/> keeps.</summary>
public sealed class CategoryGuardTests
{
    private const string SetUpMessage = "The probe's set-up runs.";

    [TestCase("Slow", "Name", null)]
    [TestCase("Kernel", "", "Kernel")]
    [TestCase("Kernel", "KernelTests", "Kernel")]
    [TestCase("Kernel", "TestCategory!=Kernel|Name", "Kernel")]
    [TestCase("Peers", "TestCategory=Kernel|Name", "Peers")]
    [TestCase("Guest", "TestCategory!=Long", "Guest")]
    [TestCase("Kernel Long", "TestCategory=Kernel", "Long")]
    [TestCase("Kernel", "Name&TestCategory=Kernel", null)]
    [TestCase("Kernel Guest", "(Category = Guest)", null)]
    [TestCase("Kernel Peers Long", "TestCategory=Long&Name", null)]
    public void A_filter_must_name_the_category(string categories, string filter, string? missing) =>
        Assert.That(CategoryGuardAttribute.MissingCategory(categories.Split(' '), filter), Is.EqualTo(missing));

    [Test]
    [Category("Slow")]
    public void A_name_alone_starts_no_set_up_and_gets_advice() => Assert.That(
        TestProbe("SwarmNet.Docs.Tests.csproj", ""),
        Does.Match("Passed: +0, Skipped: +1,").And.Contain("add &TestCategory=Kernel").And.Not.Contain(SetUpMessage));

    [Test]
    [Category("Slow")]
    public void A_name_with_its_category_runs() => Assert.That(
        TestProbe("SwarmNet.Docs.Tests.csproj", "&TestCategory=Kernel"), Does.Match("Passed: +1, Skipped: +0,").And.Contain(SetUpMessage));

    [Test]
    [Category("Slow")]
    public void Nothing_is_skipped_in_a_built_assembly_as_test_sh_runs_it() =>
        Assert.That(TestProbe(typeof(Probe).Assembly.Location, ""), Does.Match("Passed: +1, Skipped: +0,"));

    private static string TestProbe(string target, string condition)
    {
        string path = Path.Combine(Package.Repository, "tests", "SwarmNet.Docs.Tests", target);
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        string[] options = target.EndsWith(".csproj", StringComparison.Ordinal) ? ["--no-build", "-c", configuration, "--tl:off"] : [];
        string[] command = ["dotnet", "test", path, .. options, "--filter", nameof(Probe.It_stands_for_a_test_that_needs_root) + condition];
        return Command.Run("dotnet test", TimeSpan.FromMinutes(5), "sh", ["-c", "DOTNET_CLI_UI_LANGUAGE=en \"$@\" 2>&1", "sh", .. command]);
    }

    [Category("Kernel")]
    public sealed class Probe
    {
        [OneTimeSetUp]
        public void SetUp()
        {
            // The console shows only this stream, and the gate's log has no use for the message.
            if (TestContext.Parameters.Count > 0)
            {
                TestContext.Error.WriteLine(SetUpMessage);
            }
        }

        [Test]
        public void It_stands_for_a_test_that_needs_root() => Assert.Pass();
    }
}
