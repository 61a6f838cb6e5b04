using System.Diagnostics;
using System.IO.Pipes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Win32.SafeHandles;

namespace SwarmNet.Linux.Tests;

/// <summary>An ext4 that believes it has 64 MiB, on a device with room for 12, as on a full thin-provisioned disk.</summary>
[Category("Kernel")]
public sealed class FailingDiskTests
{
    private static readonly byte[] s_tooMuch = [.. Enumerable.Repeat((byte)1, 16 << 20)];

    private string _top = "";

    private string Disk => $"{_top}/disk";

    private string Stored => $"{Disk}/stored";

    [SetUp]
    public void Mount()
    {
        _top = Directory.CreateTempSubdirectory("swarmnet-thin-").FullName;
        Shell("""
            mkdir pool disk; mount -t tmpfs -o size=12m pool pool; truncate -s 64m pool/image
            mkfs.ext4 -q -b 4096 -N 64 -O ^has_journal pool/image; fallocate -l 4m pool/image; mount -o loop pool/image disk
            """);
        DurableFile.Replace(Stored, "good"u8, DurableFile.Public);
    }

    [TearDown]
    public void Unmount() => Shell($"umount -l disk pool || true; rmdir disk pool {_top}");

    [Test]
    public void A_file_whose_sync_fails_does_not_replace_a_good_one()
    {
        Assert.That(
            () => DurableFile.Replace(Stored, s_tooMuch, DurableFile.Public), Throws.InstanceOf<IOException>().With.Message.Contains("Syncing"));
        Assert.That(File.ReadAllText(Stored), Is.EqualTo("good"));
    }

    [Test]
    public void After_a_failed_sync_an_eviction_shows_what_was_lost()
    {
        using var file = File.OpenHandle($"{Disk}/log", FileMode.CreateNew, FileAccess.ReadWrite);
        RandomAccess.Write(file, s_tooMuch, 0);
        Assert.That(() => DiskSync.Flush(file, "log"), Throws.InstanceOf<IOException>());
        Shell("mount -o remount,size=64m pool");
        Assert.That(ReadsWhole(), Is.False);

        bool ReadsWhole()
        {
            try
            {
                DiskSync.FlushAndEvict(file, "log");
                var bytes = new byte[s_tooMuch.Length];
                return RandomAccess.Read(file, bytes, 0) == bytes.Length && bytes.SequenceEqual(s_tooMuch);
            }
            catch (IOException)
            {
                // The disk has also lost the block that says where the data is.
                return false;
            }
        }
    }

    [Test]
    public void A_tree_hears_of_a_failure_that_another_sync_has_reported()
    {
        using var sync = new TreeSync(Disk);
        File.WriteAllBytes(Stored, s_tooMuch);
        Assert.That(() => DurableFile.SyncTree(Disk), Throws.TypeOf<LinuxException>());
        Assert.That(sync.Flush, Throws.TypeOf<LinuxException>());
    }

    [Test]
    public void What_cannot_be_looked_at_is_neither_missing_nor_damaged()
    {
        Shell("ln -s stored disk/link; umount disk; debugfs -w -R 'clri stored' pool/image; mount -o loop pool/image disk");
        Assert.That(File.Exists(Stored), Is.False, "the runtime's own answer");
        Assert.That(() => StoredPath.IsFile(Stored), Throws.InstanceOf<IOException>());
        Assert.That(() => StoredPath.IsFolder($"{Disk}/link"), Throws.InstanceOf<IOException>());
        Assert.That(() => FileNodes.TryGetStatus(Stored), Throws.TypeOf<LinuxException>());
        Assert.That(() => DurableFile.Read(Stored, bytes => bytes, NullLogger.Instance, ""), Throws.InstanceOf<IOException>());
    }

    [Test]
    public void Otherwise_the_answers_are_those_of_the_runtime()
    {
        Shell("cd disk; ln -s stored file; ln -s . folder; ln -s none dangling; ln -s loop loop");
        string[] names = ["", "stored", "stored/below", "none", "none/below", "file", "folder", "dangling", "loop", new('x', 300), "\0"];
        foreach (var path in names.Select(name => Path.Join(Disk, name)))
        {
            Assert.That(
                (StoredPath.Exists(path), StoredPath.IsFile(path), StoredPath.IsFolder(path)),
                Is.EqualTo((Path.Exists(path), File.Exists(path), Directory.Exists(path))), path);
        }
    }

    [Test]
    public void What_cannot_be_synced_by_its_nature_is_no_error()
    {
        using var pipe = new AnonymousPipeServerStream();
        using var handle = new SafeFileHandle(pipe.SafePipeHandle.DangerousGetHandle(), ownsHandle: false);
        Assert.That(() => DiskSync.Flush(handle, "a pipe"), Throws.Nothing);
        Assert.That(() => DurableFile.SyncFolder("/proc"), Throws.Nothing);
    }

    private void Shell(string script)
    {
        using var shell =
            Programs.Start(new ProcessStartInfo("sh", ["-ec", script]) { WorkingDirectory = _top, RedirectStandardError = true });
        var errors = shell.StandardError.ReadToEnd();
        shell.WaitForExit();
        Assert.That(shell.ExitCode, Is.Zero, errors);
    }
}
