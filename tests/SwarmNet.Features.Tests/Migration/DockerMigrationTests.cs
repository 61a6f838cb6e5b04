using Google.Protobuf;
using SwarmNet.Ca;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Migration;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Migration;

public sealed class DockerMigrationTests
{
    [Test]
    public async Task A_recorded_docker_manager_becomes_a_backup_that_its_unlock_key_opens()
    {
        using var docker = new RecordedDockerState();
        Assert.That(UnlockKey.TryParse(docker.Answer("unlock-key"), out var key));
        var migration = DockerMigration.Of(DockerState.Read(docker.Root, () => key!), DateTimeOffset.UnixEpoch);
        Assert.That(migration.LeftOut, Is.Empty);
        Assert.That(migration.Warnings, Has.One.Items.And.All.StartsWith("Docker is running"));
        Assert.That(BackupCodec.IsSealed(migration.Backup));

        var backup = SwarmBackup.Open(migration.Backup, key);
        var (state, cluster) = (backup.State, backup.Cluster);
        Assert.That($"{backup.Header.ClusterId} {backup.Header.NodeId}", Is.EqualTo(docker.Answer("ids")));
        Assert.That(backup.OwnAddress, Is.EqualTo("10.215.0.1:2377"));
        Assert.That(cluster.RootCa.JoinTokens.Worker, Is.EqualTo(docker.Answer("worker-token")));
        Assert.That(
            state.Secrets.Select(secret => $"{secret.Spec.Annotations.Name}: {secret.Spec.Data.ToStringUtf8()}"),
            Is.EquivalentTo(new[] { "early: first secret", "late: last secret" }));
        Assert.That(state.Configs.Single().Spec.Data.ToStringUtf8(), Is.EqualTo("a page"));
        Assert.That(state.Nodes.Single().Spec.Annotations.Labels["disk"], Is.EqualTo("ssd"));
        var network = state.Networks.Single(network => network.Spec.Annotations.Name == "back");
        Assert.That(network.Ipam.Configs.Single().Subnet, Is.EqualTo("10.44.0.0/24"));
        var task = state.Tasks.Single();
        Assert.That((task.ServiceId, task.Status.State), Is.EqualTo((state.Services.Single().Id, TaskState.Running)));

        var identity = new PeerIdentity(cluster.Id, SwarmRoles.Manager, backup.Header.NodeId);
        var recorded = cluster.Meta.UpdatedAt.ToDateTimeOffset();
        var (certificate, _) = await OwnCertificate.IssueAsync(cluster.RootCa, cluster.Spec.CaConfig, identity, recorded, default);
        Assert.That(certificate.Identity.NodeId, Is.EqualTo(identity.NodeId), "Docker's CA key signs");
    }

    [Test]
    public void Objects_that_need_plugins_are_left_out_with_all_that_uses_them()
    {
        var weave = new Network { Id = "n1", Spec = new() { Annotations = Named("mesh"), DriverConfig = new() { Name = "weave" } } };
        var vault = DockerFolder.Secret("vaulted");
        vault.Spec.Driver = new Driver { Name = "vault" };
        var manager = Node("m1");
        manager.Attachments.Add(new NetworkAttachment { Network = weave });
        var kept = Service("kept", _ => { });
        var meshed = Service("meshed", task => task.Networks.Add(new NetworkAttachmentConfig { Target = "n1" }));
        kept.PreviousSpec = meshed.Spec;
        var migration = Migrate(
            manager,
            weave,
            vault,
            kept,
            meshed,
            Service("csi", task => task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Cluster, Source = "ebs" })),
            Service("plugin", task => task.Generic = new GenericRuntimeSpec { Kind = "plugin" }),
            Service("reader", task => task.Container.Secrets.Add(new SecretReference { SecretId = "vaulted" })),
            new DockerVolume { Spec = new() { Annotations = new() { Name = "ebs" } } },
            new Protocol.Task { Id = "t1", ServiceId = "kept", Spec = kept.Spec.Task },
            new Protocol.Task { Id = "t2", ServiceId = "csi", Spec = kept.Spec.Task });

        Assert.That(migration.LeftOut, Is.EqualTo(new[]
        {
            "volume ebs: is a cluster volume",
            "network mesh: needs the plugin weave",
            "secret vaulted: needs the plugin vault",
            "service csi: mounts the cluster volume ebs",
            "service meshed: uses network mesh",
            "service plugin: is a plugin service",
            "service reader: uses secret vaulted",
        }));
        var state = SwarmBackup.Open(migration.Backup, null).State;
        Assert.That(state.Services.Select(service => (service.Id, service.PreviousSpec is null)), Is.EqualTo(new[] { ("kept", true) }));
        Assert.That(state.Tasks.Select(task => task.Id), Is.EqualTo(new[] { "t1" }));
        Assert.That((state.Networks.Count, state.Secrets.Count, state.Nodes[0].Attachments.Count), Is.EqualTo((0, 0, 0)));
    }

    [Test]
    public void What_needs_attention_is_migrated_with_a_warning()
    {
        var demoted = Node("m3");
        (demoted.Role, demoted.Spec.DesiredRole) = (NodeRole.Worker, NodeRole.Worker);
        var volume = new Mount { Type = Mount.Types.MountType.Volume, Source = "data", Target = "/data" };
        var migration = Migrate(
            Node("m1"),
            Node("m2"),
            demoted,
            Service("a", task => task.Container.Mounts.Add(new Mount(volume) { Readonly = true })),
            Service("stays", task => task.Container.Mounts.Add(volume)),
            Service("b", task => task.LogDriver = new Driver { Name = "awslogs" }),
            Service("c", task => task.Placement = new Placement { Constraints = { "node.id == m2" } }),
            Service("d", task => task.Container.Isolation = ContainerSpec.Types.Isolation.Hyperv));
        string[] starts =
        [
            "Node m2 is still a manager. Run",
            "Node m3 is still a manager. Wait",
            "Service a can start on a node that lacks the data of its volume data",
            "Service b uses the driver awslogs",
            "Service d cannot be updated until this is corrected: ContainerSpec: isolation",
        ];
        Assert.That(migration.Warnings, Is.EqualTo(starts).Using<string, string>((a, b) => a.StartsWith(b, StringComparison.Ordinal)));
        Assert.That(migration.Store.Services, Has.Count.EqualTo(5));
    }

    [Test]
    public void A_manager_that_is_not_in_its_own_store_yet_is_refused() =>
        Assert.That(() => Migrate(Node("m2")), Throws.TypeOf<MigrationException>().With.Message.Contains("not finished joining"));

    [Test]
    public void A_rotation_that_no_certificate_could_be_verified_in_is_refused([Values] bool isDockers)
    {
        using var old = RootCa.Create(DateTimeOffset.UnixEpoch);
        using var next = RootCa.Create(DateTimeOffset.UnixEpoch);

        // Like a self-signed root, Docker's cross-signed one has its issuer's name and no authority key identifier.
        var cross = isDockers ? next.CertificatePem : old.CrossSign(TrustRoot.Parse(next.CertificatePem.Span).Certificates[0]);
        var rotation = new RootRotation { CrossSignedCaCert = ByteString.CopyFrom(cross.Span) };
        var root = new RootCA { CaKey = ByteString.CopyFromUtf8("key"), RootRotation = rotation };
        Assert.That(
            () => Migrate(Node("m1"), new Cluster { Id = "c1", Spec = new ClusterSpec(), RootCa = root }),
            isDockers ? Throws.TypeOf<MigrationException>().With.Message.Contains("being rotated") : Throws.Nothing);
    }

    private static Annotations Named(string name) => new() { Name = name };

    private static Node Node(string id) => new()
    {
        Id = id,
        Role = NodeRole.Manager,
        Spec = new NodeSpec { DesiredRole = NodeRole.Manager },
        Certificate = new Certificate { Role = NodeRole.Manager },
    };

    private static Service Service(string name, Action<TaskSpec> change)
    {
        var spec = Specs.Replicated(name, 1);
        change(spec.Task);
        return new Service { Id = name, Spec = spec };
    }

    private static DockerMigration Migrate(params IMessage[] objects) => Migrate(managers: null, objects);

    internal static DockerMigration Migrate(Dictionary<string, string>? managers, IMessage[] objects)
    {
        using var docker = new DockerFolder();
        var cluster = new Cluster { Id = "c1", Spec = new ClusterSpec(), RootCa = new RootCA { CaKey = ByteString.CopyFromUtf8("key") } };
        docker.Add(1, [.. (objects.OfType<Cluster>().Any() ? objects : objects.Prepend(cluster)).Select(Create)]);
        docker.Commit(1);
        return DockerMigration.Of(docker.Read(), DateTimeOffset.UnixEpoch, managers);
    }

    private static DockerAction Create(IMessage value)
    {
        var action = new DockerAction { Kind = DockerAction.Types.Kind.Create };
        var field = value is DockerVolume ? "volume" : value.Descriptor.Name.ToLowerInvariant();
        DockerAction.Descriptor.FindFieldByName(field).Accessor.SetValue(action, value.ToByteString());
        return action;
    }
}
