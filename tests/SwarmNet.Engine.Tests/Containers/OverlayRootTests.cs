using SwarmNet.Engine.Containers;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Tests.Containers;

[Category("Kernel")]
public sealed class OverlayRootTests
{
    [Test]
    public void A_volatile_root_keeps_its_files_when_it_is_mounted_again()
    {
        using var folder = new TemporaryFolder();
        var (read, options) = ("", "");
        using var mounts = MountNamespace.Create(() =>
        {
            MountTable.Mount("none", folder.Path, "tmpfs");
            Array.ForEach(["lower", "upper", "work", "root"], name => Directory.CreateDirectory(folder[name]));
            OverlayRoot.MarkVolatile(folder.Path);
            OverlayRoot.Mount(folder["root"], folder["lower"], folder.Path);
            File.WriteAllText(folder["root/file"], "kept");
            MountTable.Unmount(folder["root"]);

            OverlayRoot.Mount(folder["root"], folder["lower"], folder.Path);
            read = File.ReadAllText(folder["root/file"]);
            options = File.ReadLines("/proc/thread-self/mounts").Single(line => line.Contains(folder["root"], StringComparison.Ordinal));
        });

        Assert.That(read, Is.EqualTo("kept"));
        Assert.That(options, Does.Match("[,=]volatile"));
    }
}
