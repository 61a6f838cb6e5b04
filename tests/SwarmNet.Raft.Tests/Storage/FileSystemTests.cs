namespace SwarmNet.Raft.Tests;

public class FileSystemTests
{
    [Test]
    public void A_reader_keeps_its_file_when_that_is_replaced_or_removed([Values] bool isOfWindows, [Values] bool isReplaced)
    {
        IFileSystem files = isOfWindows ? new WindowsFileSystem(RandomAccess.FlushToDisk) : HostSystem.Files;
        using TempFolder folder = new();
        (string old, string next) = (folder.Of("a.snap"), folder.Of("b.snap"));
        File.WriteAllText(old, "old");
        File.WriteAllText(next, "new");
        using (StreamReader reader = new(files.OpenRead(old)))
        {
            reader.BaseStream.ReadByte();
            if (isReplaced)
            {
                files.Move(next, old);
            }
            else
            {
                files.Delete(old);
            }

            files.SyncFolder(folder);
            Assert.That(files.List(folder, ".snap"), Is.EqualTo([isReplaced ? old : next]));
            Assert.That(reader.ReadToEnd(), Is.EqualTo("ld"));
        }

        Assert.That(files.List(folder, "").Select(File.ReadAllText), Is.EqualTo(["new"]));
    }

    [Test]
    public void A_folder_that_cannot_be_synced_is_named()
    {
        using TempFolder folder = new();
        Assert.That(
            () => new PortableFileSystem(RandomAccess.FlushToDisk).SyncFolder(folder.Of("gone")),
            Throws.TypeOf<RaftStorageException>().With.Message.Contains("gone"));
    }
}
