using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Files;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Tests.Containers;

/// <summary>What a container has changed, told from overlayfs's folder of its writes.</summary>
[TestFixture]
[Category("Kernel")]
internal sealed class ChangedFilesTests
{
    private TemporaryFolder _folder = null!;

    [SetUp]
    public void Make()
    {
        _folder = new TemporaryFolder();
        foreach (var name in new[] { "image/etc", "image/kept/deep", "image/emptied/deep", "written" })
        {
            Directory.CreateDirectory(_folder[name]);
        }

        foreach (var name in new[] { "image/etc/passwd", "image/gone", "image/emptied/deep/old", "image/emptied/again" })
        {
            File.WriteAllText(_folder[name], "image");
        }
    }

    [TearDown]
    public void Remove() => _folder.Dispose();

    [Test]
    public void Changes_are_told_with_the_folders_that_they_are_in()
    {
        Write("etc/passwd");
        Write("etc/new");
        Delete("gone");
        Delete("never-there");
        Directory.CreateDirectory(_folder["written/kept/deep"]);

        Assert.That(List(), Is.EqualTo(new[] { "Modified /etc", "Added /etc/new", "Modified /etc/passwd", "Deleted /gone" }));
    }

    [Test]
    public void What_a_folder_made_anew_hides_is_deleted()
    {
        Write("emptied/again");
        Directory.CreateDirectory(_folder["written/emptied/deep"]);
        FileNodes.SetAttribute(_folder["written/emptied"], "trusted.overlay.opaque", "y"u8);

        Assert.That(List(), Is.EqualTo(new[] { "Modified /emptied", "Modified /emptied/again", "Modified /emptied/deep", "Deleted /emptied/deep/old" }));
    }

    [Test]
    public void Places_that_the_runtime_made_for_its_mounts_are_no_changes()
    {
        Directory.CreateDirectory(_folder["written/proc"]);
        Directory.CreateDirectory(_folder["written/etc"]);
        File.WriteAllText(_folder["written/etc/hosts"], "");

        Assert.That(List(), Is.Empty);
        File.WriteAllText(_folder["written/etc/hosts"], "by hand");
        Assert.That(List(), Is.EqualTo(new[] { "Modified /etc", "Added /etc/hosts" }));
    }

    [Test]
    public void A_layer_of_the_changes_makes_the_same_files_again()
    {
        Write("emptied/again");
        FileNodes.SetAttribute(_folder["written/emptied"], "trusted.overlay.opaque", "y"u8);
        Delete("gone");
        File.CreateSymbolicLink(_folder["written/link"], "/etc/passwd");
        Write("first");
        FileNodes.Link(_folder["written/first"], _folder["written/second"]);
        FileNodes.ChangeOwner(_folder["written/first"], 7, 8);
        FileNodes.SetAttribute(_folder["written/first"], "user.note", "kept"u8);

        var archive = new MemoryStream();
        Changed(changes => changes.Archive(archive, CancellationToken.None));
        archive.Position = 0;
        var layers = new LayerStore(_folder["layers"]);
        var layer = layers.PathOf(layers.Add(archive, null, CancellationToken.None));

        var view = new LayerView([_folder["image"], layer]);
        Assert.That(view.Locate("/gone"), Is.Null);
        Assert.That(view.Locate("/emptied/deep"), Is.Null);
        Assert.That(view.ReadText("/emptied/again"), Is.EqualTo("written"));
        Assert.That(new FileInfo(layer + "/link").LinkTarget, Is.EqualTo("/etc/passwd"));
        var (first, second) = (FileNodes.TryGetStatus(layer + "/first")!.Value, FileNodes.TryGetStatus(layer + "/second")!.Value);
        Assert.That((first.stx_ino, first.stx_uid, first.stx_gid), Is.EqualTo((second.stx_ino, 7u, 8u)));
        Assert.That(FileNodes.TryGetAttribute(layer + "/first", "user.note"), Is.EqualTo("kept"u8.ToArray()));
    }

    [Test]
    public void A_file_that_shrinks_makes_no_layer()
    {
        Write("log");
        using var archive = new EmptyingTarget(_folder["written/log"]);
        Assert.That(
            () => Changed(changes => changes.Archive(archive, CancellationToken.None)),
            Throws.TypeOf<IOException>().With.Message.StartsWith("\"log\" shrank"));
    }

    private void Write(string name)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder["written/" + name])!);
        File.WriteAllText(_folder["written/" + name], "written");
    }

    private void Delete(string name) => FileNodes.Make(_folder["written/" + name], S_IFCHR);

    private List<string> List()
    {
        List<string> list = [];
        Changed(changes => list.AddRange(changes.List().Select(change => $"{change.Kind} {change.Path}")));
        return list;
    }

    private void Changed(Action<ChangedFiles> look)
    {
        using var written = new ScopedTree(FileDescriptor.Open(_folder["written"], O_PATH | O_DIRECTORY));
        look(new ChangedFiles(new LayerView([_folder["image"]]), written));
    }

    /// <summary>Empties the file between its header and its content.</summary>
    private sealed class EmptyingTarget(string path) : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer)
        {
            if (buffer.StartsWith("log\0"u8))
            {
                new FileStream(path, FileMode.Truncate, FileAccess.Write, FileShare.ReadWrite).Dispose();
            }

            base.Write(buffer);
        }
    }
}
