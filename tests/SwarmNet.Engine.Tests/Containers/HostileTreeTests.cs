using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Containers.Files;
using SwarmNet.Engine.Tests.Images;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Tests.Containers;

/// <summary>Copies into and out of a tree whose owner plants links to the host's files, and swaps them while it is copied.</summary>
[TestFixture]
[Category("Kernel")]
internal sealed class HostileTreeTests
{
    private const int Rounds = 2000;

    private TemporaryFolder _host = null!;
    private ScopedTree _tree = null!;

    [SetUp]
    public void Make()
    {
        _host = new TemporaryFolder();
        Directory.CreateDirectory(_host["secret"]);
        File.WriteAllText(_host["secret/file"], "the host's");
        Directory.CreateDirectory(_host["root/folder"]);
        File.WriteAllText(_host["root/folder/file"], "its own");
        _tree = new ScopedTree(FileDescriptor.Open(_host["root"], O_PATH | O_DIRECTORY));
    }

    [TearDown]
    public void Remove()
    {
        _tree.Dispose();
        _host.Dispose();
    }

    [Test]
    public void Links_lead_where_they_lead_in_the_tree()
    {
        File.CreateSymbolicLink(_host["root/absolute"], _host["secret"]);
        File.CreateSymbolicLink(_host["root/relative"], "../../../../../.." + _host["secret"]);
        File.CreateSymbolicLink(_host["root/process"], "/proc/self/root");
        Assert.That(_tree.Find("/absolute/file"), Is.Null);
        Assert.That(_tree.Find("/relative/file"), Is.Null);
        Assert.That(_tree.Find("/process/etc"), Is.Null);
        Assert.That(_tree.Find("/../secret/file"), Is.Null);

        Directory.CreateDirectory(_host["root" + _host["secret"]]);
        Unpack("/absolute", new TarBuilder().File("new", "text").File("file", "text"));
        Unpack("/", new TarBuilder().File("relative/more", "text"));
        Assert.That(Directory.GetFiles(_host["root" + _host["secret"]]).Select(Path.GetFileName), Is.EquivalentTo(new[] { "new", "file", "more" }));
        Assert.That(Directory.GetFiles(_host["secret"]), Has.Length.EqualTo(1));
        Assert.That(File.ReadAllText(_host["secret/file"]), Is.EqualTo("the host's"));
    }

    [Test]
    public void A_link_in_the_place_of_a_file_is_replaced_and_not_written_through()
    {
        File.CreateSymbolicLink(_host["root/folder/link"], _host["secret/file"]);
        Unpack("/folder", new TarBuilder().File("link", "text"));
        Assert.That(File.ReadAllText(_host["secret/file"]), Is.EqualTo("the host's"));
        Assert.That(new FileInfo(_host["root/folder/link"]).LinkTarget, Is.Null);
    }

    [Test]
    public void An_archive_does_not_lead_out_of_the_tree()
    {
        Assert.That(() => Unpack("/folder", new TarBuilder().File("../../secret/file", "text")), Throws.InstanceOf<ContainerException>());
        Assert.That(() => Unpack("/folder", new TarBuilder().HardLink("mine", "/../../secret/file")), Throws.InstanceOf<ContainerException>());
        Assert.That(File.ReadAllText(_host["secret/file"]), Is.EqualTo("the host's"));
    }

    [Test]
    public void Folders_replace_nothing_else_where_that_is_asked_for()
    {
        Assert.That(() => Unpack("/", new TarBuilder().File("folder", "text"), keepsKinds: true), Throws.InstanceOf<ContainerException>().With.Message.StartsWith("cannot overwrite directory"));
        Assert.That(() => Unpack("/folder", new TarBuilder().Folder("file"), keepsKinds: true), Throws.InstanceOf<ContainerException>().With.Message.StartsWith("cannot overwrite non-directory"));
        Unpack("/", new TarBuilder().File("folder", "text"));
        Assert.That(File.ReadAllText(_host["root/folder"]), Is.EqualTo("text"));
    }

    [Test]
    [CancelAfter(120_000)]
    public void Links_that_are_swapped_meanwhile_lead_nowhere_either(CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var swapping = Task.Run(() => Swap(ending.Token), CancellationToken.None);
        var read = 0;

        // On a busy machine the swapping thread can be off the processor for all the rounds, with the folder missing.
        for (var round = 0; round < Rounds || read == 0; round++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var archive = new MemoryStream();
            var tar = new TreeArchive(_tree, archive);
            tar.AddAll("/folder", "folder", static _ => true, cancellationToken);
            tar.Finish();

            Assert.That(archive.ToArray().AsSpan().IndexOf("the host's"u8), Is.EqualTo(-1));
            read += archive.ToArray().AsSpan().IndexOf("its own"u8) >= 0 ? 1 : 0;
            try
            {
                Unpack("/", new TarBuilder().File("folder/written", "text").Folder("folder/made", 0x1FF));
            }
            catch (Exception e) when (e is IOException or ContainerException)
            {
                // It has seen the swap.
            }
        }

        ending.Cancel();
        swapping.Wait(CancellationToken.None);
        Assert.That(Directory.GetFileSystemEntries(_host["secret"]), Is.EqualTo(new[] { _host["secret/file"] }));
    }

    [Test]
    public void Names_with_line_feeds_can_be_read_from_an_archive()
    {
        File.WriteAllText(_host["root/folder/file\n2"], "more");
        File.CreateSymbolicLink(_host["root/folder/link"], "file\n2");
        using var archive = new MemoryStream();
        var tar = new TreeArchive(_tree, archive);
        tar.AddAll("/folder", "copy", static _ => true, CancellationToken.None);
        tar.Finish();

        archive.Position = 0;
        new TreeUnpacker(_tree, "/", new UnpackOptions(KeepsKinds: true, null)).Unpack(archive, CancellationToken.None);
        Assert.That(File.ReadAllText(_host["root/copy/file\n2"]), Is.EqualTo("more"));
        Assert.That(File.ReadAllText(_host["root/copy/link"]), Is.EqualTo("more"));
    }

    /// <summary>Makes "folder" a folder at one moment, and a link to the host's at the next.</summary>
    private void Swap(CancellationToken ending)
    {
        var folder = _host["root/folder"];
        while (!ending.IsCancellationRequested)
        {
            try
            {
                FileTree.Remove(folder);
                File.CreateSymbolicLink(folder, _host["secret"]);
                FileTree.Remove(folder);
                Directory.CreateDirectory(folder);
                File.WriteAllText(folder + "/file", "its own");
            }
            catch (IOException)
            {
                // Something was written there at that moment.
            }
        }
    }

    private void Unpack(string folder, TarBuilder archive, bool keepsKinds = false) =>
        new TreeUnpacker(_tree, folder, new UnpackOptions(keepsKinds, null)).Unpack(new MemoryStream(archive.ToArray()), CancellationToken.None);
}
