using System.Diagnostics;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;

namespace SwarmNet.Features.Tests.Migration;

[Category("Kernel")]
public sealed class VerifiedCopyTests
{
    private const string Tree = """
        mkdir a b empty; echo one >a/same; echo two >b/same; touch -d @1000 a/same b/same
        echo data >file; chown 7:8 file; chmod 4604 file; ln file link; ln -s /nowhere symlink; mkfifo pipe; mknod null c 1 3
        truncate -s 8M sparse; echo end >>sparse; echo odd >"$(printf 'not\377utf8')"
        """;

    private string _folder = null!;

    private VerifiedCopy Copy => new($"{_folder}/source", $"{_folder}/target", $"{_folder}/records/one") { Margin = TimeSpan.Zero };

    [SetUp]
    public void SetUp()
    {
        // In memory, because a pass flushes the whole file system.
        _folder = Directory.CreateDirectory($"/dev/shm/copy-{Guid.NewGuid():N}/source").Parent!.FullName;
        Shell("source", Tree);
    }

    [TearDown]
    public void TearDown() => FileTree.Remove(_folder);

    [TestCase("source", "true")]
    [TestCase("source", "echo ONE >a/same; touch -d @1000 a/same")]
    [TestCase("source", "mv a c; mv b a; mv c b")]
    [TestCase("source", "rm -r a link; echo new >a; rm pipe; mkdir pipe")]
    [TestCase("source", "cp -p file copy; mv copy link")]
    [TestCase("source", "chown 9 . empty; chmod 700 . b; ln -sfn /else symlink")]
    [TestCase("target", "echo bad >a/same; touch -d @1000 a/same")]
    [TestCase("target", ": >file; rm -r b; echo left >.file.Xa3k9Z")]
    public void The_last_pass_makes_the_copy_equal_whatever_has_happened_since_the_first(string side, string change)
    {
        Copy.Run(isLive: true);
        Shell(side, change);
        var before = Describe("source");
        Copy.Run(isLive: false);
        Assert.That((Describe("source"), Describe("target")), Is.EqualTo((before, before)));
    }

    [Test]
    public void Only_the_files_that_have_changed_are_copied_again()
    {
        Assert.That(Copy.Run(isLive: true), Is.GreaterThan(8 << 20));
        Shell("source", "echo three >b/same");
        Assert.That(Copy.Run(isLive: false), Is.EqualTo(6));
    }

    [Test]
    public void The_attribute_of_fake_super_is_copied()
    {
        FileNodes.SetAttribute($"{_folder}/source/a/same", "user.rsync.%stat", "100600 0,0 7:8"u8);
        Copy.Run(isLive: true);
        Copy.Run(isLive: false);
        Assert.That(FileNodes.TryGetAttribute($"{_folder}/target/a/same", "user.rsync.%stat"), Is.EqualTo("100600 0,0 7:8"u8.ToArray()));
    }

    [Test]
    public void A_missing_source_is_an_error_and_not_an_empty_copy()
    {
        Copy.Run(isLive: true);
        var before = Describe("target");
        Directory.Move($"{_folder}/source", $"{_folder}/unmounted");
        Assert.That(() => Copy.Run(isLive: false), Throws.TypeOf<CopyException>());
        Assert.That(Describe("target"), Is.EqualTo(before));
    }

    private string Describe(string side) => Shell(side, """
        find . -printf '%p %y %m %U %G %n %l %Ts\n' | sort; find . -type f -printf '%p %s %b\n' | sort
        find . -type f -size -1000k -print0 | sort -z | xargs -0 cksum; tail -c 4 sparse
        """);

    private string Shell(string side, string script)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("bash", ["-ec", script]) { WorkingDirectory = $"{_folder}/{side}", RedirectStandardOutput = true })!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.That(shell.ExitCode, Is.Zero, script);
        return output;
    }
}
