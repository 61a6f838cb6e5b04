using System.Diagnostics;
using SwarmNet.EngineApi;
using SwarmNet.Features.Volumes;
using SwarmNet.Features.Volumes.Copying;
using SwarmNet.Linux;

namespace SwarmNet.Features.Tests.Volumes;

[TestFixture]
public sealed class VolumeArchiveTests
{
    private DirectoryInfo _root = null!;
    private byte[] _archive = null!;

    [OneTimeSetUp]
    public async Task SetUp()
    {
        _root = Directory.CreateTempSubdirectory();
        Shell("mkdir -m 750 source; cd source; seq 9999 >a; ln a hard; ln -s /nowhere link; mkfifo fifo; truncate -s 1G holes; "
            + "echo end >>holes; [ $(id -u) != 0 ] || chown 999:998 . a; chmod 4710 a");
        FileNodes.SetAttribute(Path.Combine(_root.FullName, "source/a"), "user.note", "kept"u8);
        using var archive = new MemoryStream();
        await VolumeArchive.WriteAsync(Path.Combine(_root.FullName, "source"), archive, isLive: false, CancellationToken.None);
        _archive = archive.ToArray();
    }

    [OneTimeTearDown]
    public void TearDown() => FileTree.Remove(_root.FullName);

    [Test]
    public async Task A_copy_keeps_owners_attributes_links_and_holes()
    {
        await UnpackAsync(_archive, "copy", needsChecksum: true);
        const string List =
            "find . -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort; cksum a; tail -c 4 holes; [ $(du -k holes | cut -f1) -lt 999 ]";
        Assert.That(Shell($"cd copy; {List}"), Is.EqualTo(Shell($"cd source; {List}")));
        Assert.That(FileNodes.TryGetAttribute(Path.Combine(_root.FullName, "copy/a"), "user.note"), Is.EqualTo("kept"u8.ToArray()));
    }

    [Test]
    public async Task A_live_export_fails_instead_of_padding_a_file_that_shrinks([Values(0, 90)] int holeMegabytes)
    {
        var folder = $"shrinks{holeMegabytes}";
        Shell($"mkdir {folder}; cd {folder}; truncate -s {holeMegabytes}M log; head -c 32M /dev/urandom >>log");
        var pipe = new System.IO.Pipelines.Pipe();
        var export = VolumeArchive.WriteAsync(Path.Combine(_root.FullName, folder), pipe.Writer.AsStream(), isLive: true, default);
        await pipe.Reader.AsStream().ReadExactlyAsync(new byte[1 << 20]);
        Shell($"truncate -s 0 {folder}/log");
        var draining = pipe.Reader.CopyToAsync(Stream.Null);

        await Assert.ThatAsync(() => export, Throws.TypeOf<ApiException>().With.Message.Contains("a file shrank"));
        await pipe.Writer.CompleteAsync();
        await draining;
    }

    [Test]
    public void A_changed_byte_is_refused()
    {
        var damaged = _archive.ToArray();
        damaged[damaged.AsSpan().IndexOf("5000\n"u8)] ^= 1;
        Assert.That(() => UnpackAsync(damaged, "damaged", needsChecksum: false),
            Throws.TypeOf<ApiException>().With.Message.Contains("checksum"));
    }

    [Test]
    public async Task An_export_that_has_become_zeros_is_not_taken_for_an_empty_archive()
    {
        await UnpackAsync(new byte[10240], "empty", needsChecksum: false);
        await Assert.ThatAsync(
            () => UnpackAsync(new byte[_archive.Length], "zeros", needsChecksum: false),
            Throws.TypeOf<ApiException>().With.Message.Contains("zeros"));
    }

    [Test]
    public void A_move_refuses_an_archive_that_is_cut_off([Values(1, 512, 1024, 30_000)] int missing) =>
        Assert.That(() => UnpackAsync(_archive[..^missing], $"cut{missing}", needsChecksum: true), Throws.TypeOf<ApiException>());

    [Test]
    public void An_import_refuses_an_export_that_is_cut_off_at_any_block()
    {
        var blocks = _archive.Length / 512;
        foreach (var kept in Enumerable.Range(0, blocks).Where(kept => kept < 8 || kept % 7 == 0 || kept > blocks - 4))
        {
            Assert.That(
                () => UnpackAsync(_archive[..(kept * 512)], $"import{kept}", needsChecksum: false),
                Throws.TypeOf<ApiException>(),
                $"{kept}");
        }
    }

    [Test]
    public async Task An_import_takes_an_export_and_the_archive_of_another_program()
    {
        await UnpackAsync(_archive, "own", needsChecksum: false);
        Shell("tar -cf foreign.tar -C own a");
        await UnpackAsync(await File.ReadAllBytesAsync(Path.Combine(_root.FullName, "foreign.tar")), "foreign", needsChecksum: false);
        Shell("cmp source/a foreign/a");
    }

    [Test]
    [Category("Kernel")]
    public void The_program_that_unpacks_can_write_only_to_its_folder()
    {
        var folder = _root.CreateSubdirectory("confined").FullName;
        const string Script = "echo a >inside; echo b >../outside; mknod zero c 1 5; head -c 1 zero >read";
        using var shell = WriteConfinement.Start(
            folder, () => Process.Start(new ProcessStartInfo("sh", ["-c", $"cd {folder}; {Script}"]) { RedirectStandardError = true })!);
        Assert.That(shell.StandardError.ReadToEnd(), Does.Contain("Read-only file system").And.Contain("Permission denied"));
        Assert.That(Shell("cat confined/inside confined/read; [ ! -e outside ]; touch outside"), Is.EqualTo("a\n"));
    }

    [Test]
    [Category("Kernel")]
    public async Task An_archive_cannot_fill_the_disk()
    {
        Shell("mkdir large small; head -c 63M /dev/zero >large/file; tar -cf large.tar -C large file");
        Shell("mount -t tmpfs -o size=64m tmpfs small");
        try
        {
            var archive = await File.ReadAllBytesAsync(Path.Combine(_root.FullName, "large.tar"));
            Assert.That(
                () => UnpackAsync(archive, "small/volume/_data", needsChecksum: false),
                Throws.TypeOf<CopyException>().With.Property("Fault").EqualTo(CopyFault.NoRoom).And.Message.Contains("does not fit"));
        }
        finally
        {
            Shell("umount small");
        }
    }

    private async Task UnpackAsync(byte[] archive, string folder, bool needsChecksum)
    {
        using var source = new MemoryStream(archive);
        await VolumeArchive.ReadAsync(source, _root.CreateSubdirectory(folder).FullName, needsChecksum, null, CancellationToken.None);
    }

    private string Shell(string script)
    {
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = _root.FullName, RedirectStandardOutput = true })!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.That(shell.ExitCode, Is.Zero, script);
        return output;
    }
}
