using System.Net;
using SwarmNet.Ca;
using SwarmNet.Manager.AtRest;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests;

/// <summary>A manager's folder: locked or damaged.</summary>
[TestFixture]
public sealed class SwarmManagerAtRestTests
{
    private TempFolder _folder = null!;

    [SetUp]
    public void SetUp() => _folder = new TempFolder();

    [TearDown]
    public void TearDown() => _folder.Dispose();

    [Test]
    public async Task A_locked_manager_opens_with_its_unlock_key_only()
    {
        UnlockKey key;
        await using (var manager = await ManagerFactory.BootstrapAsync(Options("a", locks: true), default))
        {
            key = manager.UnlockKey!;
            Assert.That(ClusterLock.KeyOf(manager.Store.View.Cluster!), Is.EqualTo(key));
            Assert.That(manager.Store.View.Cluster!.Spec.EncryptionConfig.AutoLockManagers);
        }

        var before = Contents("a");
        Assert.That((await Assert.ThrowsAsync<ManagerLockedException>(() => ManagerFactory.OpenAsync(Options("a"), default)))!.IsWrongKey, Is.False);
        Assert.That((await Assert.ThrowsAsync<ManagerLockedException>(() => ManagerFactory.OpenAsync(Options("a", UnlockKey.Create()), default)))!.IsWrongKey);
        Assert.That(Contents("a"), Is.EqualTo(before), "nothing was touched");
        await using var opened = await ManagerFactory.OpenAsync(Options("a", key), default);
        Assert.That(opened.Store.View.Cluster, Is.Not.Null);
        Assert.That(opened.UnlockKey, Is.EqualTo(key));
    }

    [Test]
    public async Task Without_its_keys_a_manager_says_so_and_leaves_its_folder_as_it_is()
    {
        await (await ManagerFactory.BootstrapAsync(Options("a"), default)).DisposeAsync();
        var path = KeyFile.PathIn(Folder("a"));
        var keys = await File.ReadAllBytesAsync(path);
        File.Delete(path);
        var before = Contents("a");
        Assert.That((await Assert.ThrowsAsync<InvalidDataException>(() => ManagerFactory.OpenAsync(Options("a"), default)))!.Message, Does.Contain("is missing"));
        await File.WriteAllBytesAsync(path, keys[..20]);
        Assert.That((await Assert.ThrowsAsync<InvalidDataException>(() => ManagerFactory.OpenAsync(Options("a"), default)))!.Message, Does.Contain("is damaged"));
        KeyFile.Create(Folder("a"), null);
        Assert.That(
            (await Assert.ThrowsAsync<SwarmNet.Raft.RaftDataKeyException>(() => ManagerFactory.OpenAsync(Options("a"), default)))!.Message,
            Does.Contain("data key"), "another manager's keys");
        File.Delete(path);
        Assert.That(Contents("a"), Is.EqualTo(before));
        await File.WriteAllBytesAsync(path, keys);
        await using var opened = await ManagerFactory.OpenAsync(Options("a"), default);
        Assert.That(opened.Store.View.Cluster, Is.Not.Null);
    }

    [Test]
    public async Task A_manager_that_becomes_a_worker_starts_without_an_unlock_key()
    {
        await using (var manager = await ManagerFactory.BootstrapAsync(Options("a", locks: true), default))
        {
            await manager.DisposeAsync();
            ManagerFolder.Forget(Folder("a"), manager.Security);
        }

        Assert.That(ManagerFolder.CertificateKey(Folder("a"), null), Is.Null);
        Assert.That(NodeSecurity.Load(Folder("a")).Certificate.Identity.NodeRole, Is.EqualTo(NodeRole.Manager));
        Assert.That(Directory.GetFileSystemEntries(Folder("a")).Select(Path.GetFileName), Is.EqualTo(new[] { "certificates" }));
    }

    private string Folder(string name) => Path.Combine(_folder.Path, name);

    private Dictionary<string, string> Contents(string name) => Directory.GetFiles(Folder(name), "*", SearchOption.AllDirectories)
        .ToDictionary(path => path, path => Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(path))));

    private SwarmManagerOptions Options(string name, UnlockKey? key = null, bool locks = false) => new()
    {
        StateDirectory = Folder(name),
        AdvertiseAddr = $"127.0.0.1:{name[0] - 'a' + 1}",
        AutoLock = locks,
        UnlockKey = key,
    };
}
