using System.Net;
using System.Net.Sockets;
using SwarmNet.Ca;
using SwarmNet.Features.Backups;
using SwarmNet.Manager;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Peers;
using SwarmNet.Manager.Raft;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Backups;

[CancelAfter(120_000)]
public sealed class RestoreTests
{
    private TempFolder _folder = null!;

    [SetUp]
    public void SetUp() => _folder = new TempFolder();

    [TearDown]
    public void TearDown() => _folder.Dispose();

    [Test]
    public async Task A_restored_swarm_is_the_one_that_was_backed_up([Values] bool locked)
    {
        await using var manager = await ManagerFactory.BootstrapAsync(Options("a", locks: locked), default);
        await manager.Control.CreateServiceAsync(Specs.Replicated("web", 2), default);
        await manager.Store.UpdateAsync(transaction => transaction.Create(OtherManager()), default);
        var file = manager.CreateBackup();
        var view = manager.Store.View;
        var key = manager.UnlockKey;
        await manager.DisposeAsync();

        var backup = SwarmBackup.Open(file, key);
        await using (var restored = await ManagerBackups.RestoreAsync(Options("b"), backup, force: false, default))
        {
            Check(restored);
            await restored.Control.CreateServiceAsync(Specs.Replicated("more", 1), default);
            Assert.That(restored.Store.View.Services.FindByName("more")!.Meta.Version.Index, Is.GreaterThan(view.Index));
        }

        await using var again = await ManagerFactory.OpenAsync(Options("b", key), default);
        Check(again);
        Assert.That(again.Store.View.Services.FindByName("more"), Is.Not.Null);

        void Check(SwarmManager restored)
        {
            var after = restored.Store.View;
            Assert.That(restored.NodeId, Is.EqualTo(manager.NodeId));
            Assert.That(restored.ClusterId, Is.EqualTo(manager.ClusterId));
            Assert.That(restored.UnlockKey, Is.EqualTo(key));
            Assert.That(after.Services.FindByName("web")!.Id, Is.EqualTo(view.Services.FindByName("web")!.Id));
            Assert.That(after.Cluster!.RootCa, Is.EqualTo(view.Cluster!.RootCa));
            var own = after.Nodes.Get(restored.NodeId)!;
            Assert.That((own.Role, own.ManagerStatus.Addr, own.ManagerStatus.Leader), Is.EqualTo((NodeRole.Manager, "127.0.0.1:2", true)));
            Assert.That(own.ManagerStatus.RaftId, Is.Not.EqualTo(view.Nodes.Get(restored.NodeId)!.ManagerStatus.RaftId), "a new member");
            var other = after.Nodes.Get("m2")!;
            Assert.That((other.Role, other.Spec.DesiredRole, other.ManagerStatus), Is.EqualTo((NodeRole.Worker, NodeRole.Worker, (ManagerStatus?)null)));
            Assert.That(restored.Security.Certificate.Certificate.Thumbprint, Is.Not.EqualTo(manager.Security.Certificate.Certificate.Thumbprint));
        }
    }

    [Test]
    public async Task A_swarm_that_is_alive_is_not_restored_beside_itself_unless_it_must_be()
    {
        await using var manager = await ManagerFactory.BootstrapAsync(Options("a"), default);

        // A socket that is bound and does not listen keeps the kernel from giving the port away between the two managers.
        using var reservation = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        reservation.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await manager.ListenAsync((IPEndPoint)reservation.LocalEndPoint!, default);
        var address = manager.LocalEndPoint!.ToString();
        await manager.Store.UpdateAsync(
            transaction =>
            {
                var node = OtherManager();
                node.ManagerStatus.Addr = address;
                transaction.Create(node);
            },
            default);
        var backup = SwarmBackup.Open(manager.CreateBackup(), null);
        var refusal = await Assert.ThrowsAsync<BackupException>(() => ManagerBackups.RestoreAsync(Options("b"), backup, force: false, default));
        Assert.That(refusal!.Message, Does.StartWith($"A manager of this swarm still answers at {address}:").And.Contain("--force"));
        Assert.That(Directory.Exists(Folder("b")), Is.False);
        await using var forced = await ManagerBackups.RestoreAsync(Options("b"), backup, force: true, default);
        Assert.That(forced.ClusterId, Is.EqualTo(manager.ClusterId));

        // Somebody else at that address is no reason.
        await using var stranger = await ManagerFactory.BootstrapAsync(Options("c"), default);
        await manager.DisposeAsync();
        await stranger.ListenAsync(IPEndPoint.Parse(address), default);
        await using var third = await ManagerBackups.RestoreAsync(Options("d"), backup, force: false, default);
        Assert.That(third.ClusterId, Is.EqualTo(forced.ClusterId));
    }

    [Test]
    public async Task A_restore_that_fails_leaves_nothing_and_one_over_a_manager_is_refused()
    {
        await using var manager = await ManagerFactory.BootstrapAsync(Options("a"), default);
        var backup = SwarmBackup.Open(manager.CreateBackup(), null);
        using var cancelled = new CancellationTokenSource();
        await cancelled.CancelAsync();
        Assert.That(async () => await ManagerBackups.RestoreAsync(Options("b"), backup, force: true, cancelled.Token), Throws.InstanceOf<OperationCanceledException>());
        Assert.That(Directory.GetFileSystemEntries(Folder("b")), Is.Empty);
        Assert.That(async () => await ManagerBackups.RestoreAsync(Options("a"), backup, force: true, default), Throws.InvalidOperationException);
        backup.Cluster.RootCa.CaKey = Google.Protobuf.ByteString.CopyFromUtf8("frob");
        Assert.That(
            async () => await ManagerBackups.RestoreAsync(Options("b"), backup, force: true, default),
            Throws.TypeOf<BackupException>().With.Message.StartsWith("The swarm's CA in the backup cannot be used"));
    }

    [Test]
    public async Task A_backup_from_the_middle_of_a_rotation_goes_on_with_it(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(1);
        var root = (await managers.Leader.ChangeAsync(spec => spec.CaConfig.ForceRotate++)).RootCa;
        var backup = SwarmBackup.Open(managers.Leader.CreateBackup(), null);
        await using var restored = await ManagerBackups.RestoreAsync(
            new SwarmManagerOptions { StateDirectory = managers.Folder(2), AdvertiseAddr = managers.Address(2) }, backup, force: true, cancellationToken);
        Assert.That(restored.Security.Certificate.Root.Pem.ToArray(), Is.EqualTo(root.CaCert.ToByteArray()));
        await restored.Store.ReportAsync(restored.Security.Certificate);
        await Eventually.UntilAsync(() => restored.Store.View.Cluster!.RootCa.CaCert.Equals(root.RootRotation.CaCert), cancellationToken);
    }

    [Test]
    [Category("Peers")]
    public async Task A_swarm_begins_and_is_restored_with_an_external_root(CancellationToken cancellationToken)
    {
        using TempFolder folder = new(), other = new();
        using var cfssl = new Cfssl();
        await cfssl.StartAsync(clients: null, cancellationToken);
        var options = new SwarmManagerOptions { StateDirectory = folder.Path, AdvertiseAddr = "127.0.0.1:1", ClusterSpec = new() { CaConfig = new() { ExternalCas = { cfssl.Server() } } } };
        await using var manager = await ManagerFactory.BootstrapAsync(options, cancellationToken);
        Assert.That(manager.Store.View.Cluster!.RootCa.CaKey, Is.Empty);
        await using var restored = await ManagerBackups.RestoreAsync(options with { StateDirectory = other.Path }, SwarmBackup.Open(manager.CreateBackup(), null), force: true, cancellationToken);
        Assert.That(restored.Security.Certificate.Root.Pem.ToArray(), Is.EqualTo(cfssl.Root.Certificate.ToByteArray()));
    }

    private static Node OtherManager() => new()
    {
        Id = "m2",
        Spec = new NodeSpec { Annotations = new Annotations(), DesiredRole = NodeRole.Manager, Membership = NodeMembership.Accepted },
        Role = NodeRole.Manager,
        Description = new NodeDescription(),
        Status = new NodeStatus(),
        ManagerStatus = new ManagerStatus { RaftId = 99, Addr = "127.0.0.1:1" },
    };

    private string Folder(string name) => Path.Combine(_folder.Path, name);

    private SwarmManagerOptions Options(string name, UnlockKey? key = null, bool locks = false) => new()
    {
        StateDirectory = Folder(name),
        AdvertiseAddr = $"127.0.0.1:{name[0] - 'a' + 1}",
        AutoLock = locks,
        UnlockKey = key,
    };
}
