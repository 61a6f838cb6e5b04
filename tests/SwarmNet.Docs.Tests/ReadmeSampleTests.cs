using System.Text.RegularExpressions;

namespace SwarmNet.Docs.Tests;

/// <summary>Every C# block of a package's README is a program that compiles; those that say so run, and print what the README says.</summary>
public sealed class ReadmeSampleTests
{
    private static readonly string[] s_withoutProgram = ["SwarmNet.Cli", "SwarmNet.Tool", "Portable", "Formats"];

    private static IEnumerable<string> Readmes => ReadmeSample.Readmes;

    private static IEnumerable<ReadmeSample> Programs => Readmes.SelectMany(ReadmeSample.Of).Where(sample => sample.IsRun);

    [TestCaseSource(nameof(Readmes))]
    public void Its_samples_compile(string readme)
    {
        var samples = ReadmeSample.Of(readme);
        if (!s_withoutProgram.Any(name => readme.Contains(name, StringComparison.Ordinal)))
        {
            Assert.That(samples, Is.Not.Empty, "a package's README opens with a program");
        }

        foreach (var sample in samples)
        {
            Assert.That(SampleCompiler.Errors(sample.Code), Is.Empty, sample.Code);
        }
    }

    [TestCaseSource(nameof(Programs))]
    [Category("Kernel")]
    public void It_runs_and_prints_what_the_README_says(ReadmeSample sample) => SampleRunner.Run(sample);

    /// <summary>"About ten": sixteen at most with the types that it declares, of a width that a page shows. Usings, comments and lone braces say nothing and do not count.</summary>
    [TestCaseSource(typeof(Package), nameof(Package.All))]
    public void A_package_starts_with_about_ten_lines_that_run(Package package)
    {
        ReadmeSample program = package.Program;
        string[] code = [.. program.Code.Split('\n').Where(line => !Regex.IsMatch(line, @"^(using (static )?[\w.]+;|\s*//.*|[\s{}();]*)$"))];

        Assert.Multiple(() =>
        {
            Assert.That(package.Readme.Split('\n').Take(12), Does.Contain("```csharp run"), "the program is on the first screen");
            Assert.That(program.Number, Is.EqualTo(1), "no other code comes before it");
            Assert.That(code, Has.Length.InRange(1, 16), "if it cannot be shorter, the package lacks something");
            Assert.That(code, Has.All.Length.AtMost(180));
            Assert.That(program.Privileges, Is.Not.Null, "a line \"Privileges: …\" says what the programs need");
            Assert.That(program.Output, Is.Not.Null, "a ```text block behind it says what it prints");
        });
    }

    [Test]
    public void Blocks_are_found_with_what_they_print()
    {
        const string markdown = "# X\n\n```csharp\nint a;\n```\n\ntext\n\n```csharp run\nint b;\n```\n\nPrints:\n\n```csharp run\nint c;\n```\n\n```text\nhello *\n```\n";

        Assert.That(ReadmeSample.Parse("x", markdown), Is.EqualTo(new[]
        {
            new ReadmeSample("x", 1, "int a;\n", false, null),
            new ReadmeSample("x", 2, "int b;\n", true, null),
            new ReadmeSample("x", 3, "int c;\n", true, "hello *\n"),
        }));
    }

    [TestCase("Console.WriteLine(\"hello \" + 42);", "hello *\n", null)]
    [TestCase("Console.WriteLine(\"hello\");", "other\n", "line 1")]
    [TestCase("Console.WriteLine(\"a\\nb\");", "a\n", "the README says")]
    [TestCase("return 3;", null, "failed")]
    [TestCase("Console.WriteLine(Directory.GetFileSystemEntries(\"/run\").Length);", "0\n", null)]
    [TestCase("foreach (var i in System.Net.NetworkInformation.NetworkInterface.GetAllNetworkInterfaces()) { Console.WriteLine(i.Name); }", "lo\n", null)]
    [Category("Kernel")]
    public void A_program_is_judged_by_its_status_and_output(string code, string? output, string? complaint)
    {
        var sample = new ReadmeSample("x", 1, code, IsRun: true, output);
        if (complaint is null)
        {
            SampleRunner.Run(sample);
        }
        else
        {
            Assert.That(() => SampleRunner.Run(sample), Throws.TypeOf<AssertionException>().With.Message.Contains(complaint));
        }
    }

    [TestCase("none", "65534 0000000000000000")]
    [TestCase("CAP_NET_ADMIN and CAP_BPF", "65534 0000008000001000")]
    [Category("Kernel")]
    public void A_program_has_exactly_the_privileges_that_its_README_names(string privileges, string expected)
    {
        const string Code = """
            var status = File.ReadLines("/proc/self/status").Select(line => line.Split('\t')).ToDictionary(line => line[0], line => line[^1]);
            Console.WriteLine($"{status["Uid:"]} {status["CapEff:"]}");
            """;
        SampleRunner.Run(ReadmeSample.Parse("x", $"```csharp run\n{Code}\n```\n```text\n{expected}\n```\nPrivileges: {privileges}.")[0]);
    }
}
