using System.ComponentModel;
using System.Diagnostics;

namespace SwarmNet.Linux.Tests;

/// <summary>The working directory has the programs <c>true</c> and <c>planted</c>, which exit with 7.</summary>
[NonParallelizable]
public sealed class ProgramsTests
{
    private readonly string _before = Environment.CurrentDirectory;
    private string _folder = "";

    [SetUp]
    public void Enter()
    {
        _folder = Directory.CreateTempSubdirectory("swarmnet-programs-").FullName;
        Environment.CurrentDirectory = _folder;
        File.WriteAllText("planted", "#!/bin/sh\nexit 7\n");
        File.SetUnixFileMode("planted", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        File.CreateSymbolicLink("true", "planted");
    }

    [TearDown]
    public void Leave()
    {
        Environment.CurrentDirectory = _before;
        Directory.Delete(_folder, recursive: true);
    }

    [TestCase("true", ExpectedResult = 0)]
    [TestCase("./true", ExpectedResult = 7)]
    public int Only_a_path_leads_into_the_working_directory(string program)
    {
        using var process = Programs.Start(new ProcessStartInfo(program));
        process.WaitForExit();
        return process.ExitCode;
    }

    [Test]
    public void A_program_that_is_only_there_is_not_installed()
    {
        Assert.That(
            () => Programs.Start(new ProcessStartInfo("planted")), Throws.TypeOf<Win32Exception>().With.Message.Contains("not on PATH"));
        Assert.That(Programs.Find("planted", $":.:../{Path.GetFileName(_folder)}:"), Is.Null);
    }

    [Test]
    public void What_cannot_run_is_skipped([Values("sh", "cat", "ls")] string name)
    {
        File.WriteAllText("sh", "");
        File.CreateSymbolicLink("cat", "none");
        Directory.CreateDirectory("ls");
        Assert.That(Programs.Find(name, $"{_folder}:/bin"), Is.EqualTo($"/bin/{name}"));
    }
}
