using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Features.Backups;
using SwarmNet.Features.Invitations;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Store;
using SwarmNet.Manager.Tests;
using SwarmNet.Manager.Tests.Control;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;
using ManualTime = SwarmNet.Manager.Tests.ManualTime;

namespace SwarmNet.Features.Tests.Invitations;

/// <summary>Further join tokens: at a manager's real port, and on a simulated leader.</summary>
[TestFixture]
[CancelAfter(60_000)]
internal sealed class InvitationTests
{
    private const string Refused = "InvalidArgument: A valid join token is necessary to join this cluster";

    [Test]
    public async Task A_node_is_made_with_its_labels_and_the_store_has_no_token([Values(NodeRole.Worker, NodeRole.Manager)] NodeRole role, CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var text = await InviteAsync(manager.Store, role);
        Assert.That(JoinToken.TryParse(text, out var token) && token.Matches(manager.Ca.CertificatePem.Span));
        using var created = manager.Store.Watch(change => change is { Before: null, After: Node });

        var id = await JoinAsync(manager, text, cancellationToken);
        var node = (Node)(await created.Events.ReadAsync(cancellationToken)).After!;
        Assert.That((node.Id, node.Role, node.Certificate.Role, node.Spec.Annotations.Labels["zone"]), Is.EqualTo((id, role, role, "a")));
        Assert.That(manager.Store.View.ToSnapshot().ToByteString().ToStringUtf8(), Does.Not.Contain(token!.Secret));

        var plain = await JoinAsync(manager, manager.WorkerToken.ToString(), cancellationToken);
        Assert.That(manager.Store.View.Nodes.Get(plain)!.Spec.Annotations.Labels, Is.Empty);
        Assert.That(manager.Store.View.Cluster!.Invitations.Single().Used, Is.EqualTo(1));
    }

    [Test]
    public async Task Of_many_that_join_at_once_as_many_get_in_as_there_are_uses(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var token = await InviteAsync(manager.Store, uses: 2);
        var answers = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => JoinAsync(manager, token, cancellationToken)));
        Assert.That(answers.Count(answer => answer == Refused), Is.EqualTo(4));
        Assert.That(manager.Store.View.Nodes.Count, Is.EqualTo(3));
        Assert.That(manager.Store.View.Cluster!.Invitations, Is.Empty);
    }

    [Test]
    public async Task The_last_use_goes_to_the_first_transaction_and_a_failed_one_spends_none()
    {
        await using var manager = await TestManager.StartAsync();
        var token = await InviteAsync(manager.Store, uses: 1);
        Task Create(string id) => manager.Store.UpdateAsync(t => Joining.Create(t, token, TestManager.Node(id)), default);

        await Assert.ThrowsAsync<StoreException>(() => Create(TestManager.ManagerId));
        await Create("first");
        await Assert.ThrowsAsync<RpcException>(() => Create("second"));
        Assert.That(manager.Store.View.Nodes.All.Select(node => node.Id), Is.EquivalentTo([TestManager.ManagerId, "first"]));
    }

    [Test]
    public async Task One_that_has_ended_is_refused_like_one_that_never_was([Values("expired", "revoked", "rotated", "altered")] string end, CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var (control, token, other) = (new ControlApi(manager.Store), await InviteAsync(manager.Store), await InviteAsync(manager.Store, NodeRole.Manager));
        var cluster = manager.Store.View.Cluster!;
        await (end switch
        {
            "expired" => manager.UpdateAsync(cluster, changed => changed.Invitations[0].ExpiresAt = DateTimeOffset.UtcNow.AddHours(-1).ToTimestamp()),
            "revoked" => InvitationBook.RemoveAsync(control, InvitationBook.IdOf(cluster.Invitations[0]), cancellationToken),
            "rotated" => control.UpdateClusterAsync(null, cluster.Meta.Version.Index, cluster.Spec, new ClusterRotation(true, false, false), cancellationToken),
            _ => Task.CompletedTask,
        });

        Assert.That(await JoinAsync(manager, end == "altered" ? token + "0" : token, cancellationToken), Is.EqualTo(Refused));
        Assert.That(manager.Store.View.Nodes.Count, Is.EqualTo(1));
        Assert.That(await JoinAsync(manager, other, cancellationToken), Is.Not.EqualTo(Refused));
    }

    [Test]
    public async Task A_backup_has_them()
    {
        await using var manager = await TestManager.StartAsync();
        var token = await InviteAsync(manager.Store);
        var backup = SwarmBackup.Open(SwarmBackup.Create(manager.Store.View, TestManager.ManagerId, 1, DateTimeOffset.UtcNow), null);
        Assert.That(Joining.RoleOf(token, backup.Cluster, TestFeatures.All, DateTimeOffset.UtcNow), Is.EqualTo(NodeRole.Worker));
    }

    [Test]
    public async Task The_leader_takes_out_what_has_ended_also_after_an_election()
    {
        await using var cluster = Simulated();
        foreach (var lifetime in (TimeSpan?[])[TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(20), TimeSpan.FromDays(10_000), null])
        {
            await InviteAsync(cluster.Store, lifetime: lifetime);
        }

        int After(double seconds)
        {
            cluster.Advance(TimeSpan.FromSeconds(seconds));
            return cluster.View.Cluster!.Invitations.Count;
        }

        Assert.That((After(9), After(1)), Is.EqualTo((4, 3)));
        cluster.Elect();
        Assert.That((After(9), After(1)), Is.EqualTo((3, 2)));
        SetTokens(cluster, "of another root");
        Assert.That(After(0), Is.Zero);
    }

    [Test]
    public async Task Their_number_has_a_bound_to_which_ended_ones_do_not_count()
    {
        await using var cluster = Simulated();
        for (var i = 0; i < InvitationBook.MaxCount; i++)
        {
            await InviteAsync(cluster.Store, lifetime: TimeSpan.FromHours(1 + i));
        }

        Assert.That(await ControlFixture.RefusalOf(() => InviteAsync(cluster.Store)), Does.Contain("at most 100 invitations"));
        ((ManualTime)cluster.Store.Time).Now += TimeSpan.FromHours(1);
        await InviteAsync(cluster.Store);
    }

    private static SimCluster Simulated()
    {
        var cluster = new SimCluster(1);
        SetTokens(cluster, "first");
        return cluster;
    }

    private static void SetTokens(SimCluster cluster, string text) =>
        cluster.Commit(t => t.Update(new Cluster(t.View.Cluster!) { RootCa = new RootCA { JoinTokens = new JoinTokens { Worker = text, Manager = text } } }));

    private static async Task<string> InviteAsync(ClusterStore store, NodeRole role = NodeRole.Worker, TimeSpan? lifetime = null, long? uses = null) =>
        (await InvitationBook.AddAsync(new ControlApi(store), role, new Dictionary<string, string> { ["zone"] = "a" }, lifetime, uses, default)).Token;

    /// <summary>The new node's id, or the refusal.</summary>
    private static async Task<string> JoinAsync(TestManager manager, string token, CancellationToken cancellationToken)
    {
        using var channel = manager.Channel(null);
        var request = new IssueNodeCertificateRequest { Csr = ByteString.CopyFrom(CertificateSigningRequest.Create().Pem.Span), Token = token };
        request.FeatureLevel = FeatureLevel.Current;
        try
        {
            return (await new NodeCA.NodeCAClient(channel).IssueNodeCertificateAsync(request, cancellationToken: cancellationToken)).NodeId;
        }
        catch (RpcException refusal) when (refusal.StatusCode == StatusCode.InvalidArgument)
        {
            return $"{refusal.StatusCode}: {refusal.Status.Detail}";
        }
    }
}
