using System.Diagnostics;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Features.Builds;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Tests;

/// <summary>What the client does on other systems, as far as that runs on Linux.</summary>
public sealed class PortableClientTests
{
    private string _top = null!;

    [SetUp]
    public void MakeFolder() => _top = Directory.CreateTempSubdirectory("swarmnet-portable-").FullName;

    [TearDown]
    public void RemoveFolder() => Directory.Delete(_top, recursive: true);

    [Test]
    public void A_command_of_the_host_is_refused_in_one_line([Values("daemon", "lab", "migrate", "bench server")] string command)
    {
        var result = new Cli { Root = SwarmCli.Root }.Run(null, [.. command.Split(' '), "--any-flag"]);

        Assert.That(result.ExitCode, Is.EqualTo(1));
        Assert.That(result.Error, Does.Match($@"\Aswarm {command} needs Linux.*\n\z"));
    }

    [Test]
    public void A_clone_without_modes_and_links_has_the_digest_of_one_with_them()
    {
        Shell("""
            git init -q one; cd one; mkdir bin; echo a >bin/run; echo '#!/bin/sh' >plain; chmod +x bin/run; ln -s bin folder
            git add -A; git -c user.name=test -c user.email=test@example.test commit -qm first
            git clone -q -c core.symlinks=false . ../other; chmod 600 ../other/bin/run
            echo '#!/bin/sh' | tee untracked >../other/untracked; chmod +x untracked
            """);

        Assert.That(DigestOf("other", new GitFiles()), Is.EqualTo(DigestOf("one", new LinuxFiles())));
        Assert.That(DigestOf("one", new PortableFiles()), Is.EqualTo(DigestOf("one", new LinuxFiles())));
        Assert.That(DigestOf("other", new PortableFiles()), Is.Not.EqualTo(DigestOf("one", new LinuxFiles())));
        Assert.That(ProjectPath.Resolve($"{_top}/other/folder/run", new GitFiles()), Is.EqualTo($"{_top}/other/bin/run"));
    }

    [Test]
    public void A_repository_that_git_cannot_read_is_no_reason_to_guess()
    {
        Shell("echo damaged >.git; echo a >file");

        Assert.That(() => new GitFiles().StatusOf($"{_top}/file"), Throws.TypeOf<CliException>().With.Message.Contains("git ls-files"));
    }

    [TestCase("run", "#!/bin/sh\r\n", 1)]
    [TestCase("run.sh", "set -e\r\n", 1)]
    [TestCase("run.sh", "#!/bin/sh\necho '\r'\n", 0)]
    [TestCase("notes.txt", "text\r\n", 0)]
    public void Only_scripts_with_CRLF_get_a_warning(string name, string content, int warnings)
    {
        File.WriteAllText($"{_top}/{name}", content);

        Assert.That(new GitFiles().LineEndWarnings(_top, ["", name]).Count(), Is.EqualTo(warnings));
    }

    private string DigestOf(string clone, LocalFiles files)
    {
        var context = new ContextFiles($"{_top}/{clone}", new([".git"]), files);
        return context.Digest(context.Paths);
    }

    private void Shell(string script)
    {
        using var shell = Process.Start(new ProcessStartInfo("sh", ["-ec", "umask 022; " + script]) { WorkingDirectory = _top })!;
        shell.WaitForExit();
        Assert.That(shell.ExitCode, Is.Zero);
    }
}
