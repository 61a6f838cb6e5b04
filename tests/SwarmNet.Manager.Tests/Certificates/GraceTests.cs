using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Raft;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>Certificates that have expired while their hosts were off.</summary>
[CancelAfter(120_000)]
public sealed class GraceTests
{
    private static readonly PeerIdentity s_node = new(TestManager.ClusterId, SwarmRoles.Worker, "node1");

    [Test]
    public async Task An_expired_certificate_is_renewed_also_when_an_answer_was_lost_and_never_after_the_next_session(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var expired = await MemberAsync(manager, daysAgo: 29);
        var client = new CaClient(TimeProvider.System, new Random(1));
        await client.RenewAsync(expired, [manager.Address], cancellationToken);
        var renewed = await client.RenewAsync(expired, [manager.Address], cancellationToken);
        Assert.That(renewed.Identity, Is.EqualTo(s_node));

        using var channel = manager.Channel(renewed);
        using var session = new DispatcherClient(channel).Session(new SessionRequest(), cancellationToken: cancellationToken);
        Assert.That(await session.ResponseStream.MoveNext(cancellationToken));
        Assert.That(await RefusalAsync(manager, Request(expired)), Does.Contain("not the last one"));
    }

    [TestCase(null, 31)]
    [TestCase("2d", 3)]
    [TestCase("0", 1)]
    public async Task Not_beyond_the_grace_period(string? grace, int daysAgo)
    {
        await using var manager = await TestManager.StartAsync(configure: cluster => cluster.Spec.Annotations.Labels.Add(
            grace is null ? [] : new Dictionary<string, string> { [CertificateGrace.Label] = grace }));
        Assert.That(await RefusalAsync(manager, Request(await MemberAsync(manager, daysAgo))), Does.Contain("longer ago than --cert-grace allows"));
    }

    [Test]
    public void A_grace_period_is_a_time() => Assert.That(
        () => ClusterValidator.Check(new ClusterSpec { Annotations = new Annotations { Labels = { [CertificateGrace.Label] = "400d" } } }),
        Throws.TypeOf<ControlException>().With.Message.Contains("at most 365d"));

    [Test]
    public async Task Not_for_a_removed_node_also_when_the_blacklist_has_forgotten_it()
    {
        await using var manager = await TestManager.StartAsync();
        var expired = await MemberAsync(manager, daysAgo: 10);
        await new ControlApi(manager.Store).RemoveNodeAsync(s_node.NodeId, force: true, default);
        Assert.That(await RefusalAsync(manager, Request(expired)), Does.Contain("was removed from swarm"));
        await manager.UpdateAsync(manager.Store.View.Cluster!, cluster => cluster.BlacklistedCertificates.Clear());
        Assert.That(await RefusalAsync(manager, Request(expired)), Does.Contain("not found"));
    }

    [Test]
    public async Task Only_with_the_key_of_the_last_certificate_and_for_the_request_that_it_signed()
    {
        await using var manager = await TestManager.StartAsync();
        var expired = await MemberAsync(manager, daysAgo: 1);
        var (earlier, stored) = (Expired(manager.Ca, s_node, daysAgo: 2), manager.Store.View.Nodes.Get(s_node.NodeId));
        using var foreign = RootCa.Create(DateTimeOffset.UtcNow);
        IssueNodeCertificateRequest[] forged = [Request(earlier), Request(expired), Request(expired), Request(Expired(foreign, s_node, daysAgo: 1))];
        forged[0].ExpiredCertificate = ByteString.CopyFrom(expired.Pem.Span);
        forged[1].Csr = forged[0].Csr;
        forged[2].ExpiredCertificate = ByteString.CopyFromUtf8("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
        foreach (var request in forged)
        {
            Assert.That(await RefusalAsync(manager, request), Does.Contain("not of this swarm's root, or its key has not signed"));
        }

        Assert.That(await RefusalAsync(manager, Request(earlier)), Does.Contain("not the last one"));
        Assert.That(manager.Store.View.Nodes.Get(s_node.NodeId)!.Certificate, Is.EqualTo(stored!.Certificate));
    }

    [Test]
    public async Task Managers_that_were_all_off_elect_a_leader_and_get_proper_certificates(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(2);
        var (view, root) = (managers.Leader.Store.View, managers.Leader.Store.View.Cluster!.RootCa);
        using var ca = RootCa.Load(root.CaCert.Span, root.CaKey.Span);
        var own = managers.Leader.Security.Certificate;
        Assert.That(CertificateGrace.Stopgap(own, view, own.NotAfter.AddDays(31)), Is.Null, "too late");
        Assert.That(CertificateGrace.Stopgap(Expired(ca, own.Identity with { NodeId = "gone" }, 1), view, DateTimeOffset.UtcNow), Is.Null, "no member");
        foreach (var (number, manager) in managers.Running.ToList())
        {
            await managers.StopAsync(number);
            manager.Security.Replace(Expired(ca, manager.Security.Certificate.Identity, daysAgo: 20));
        }

        await managers.OpenAsync(1);
        var stopgap = (await managers.OpenAsync(2)).Security;
        await Eventually.UntilAsync(() => managers.Running.Values.Any(manager => manager.IsLeader), cancellationToken);
        Assert.That(RenewalSchedule.Delay(stopgap.Certificate.NotBefore, stopgap.Certificate.NotAfter, DateTimeOffset.UtcNow, new Random(1)), Is.EqualTo(TimeSpan.Zero));
        var renewed = await new CaClient(TimeProvider.System, new Random(1)).RenewAsync(stopgap.Certificate, [managers.Address(1)], cancellationToken);
        Assert.That(renewed.Identity.Role, Is.EqualTo(SwarmRoles.Manager));
    }

    private static NodeCertificate Expired(RootCa root, PeerIdentity identity, int daysAgo)
    {
        var request = CertificateSigningRequest.Create();
        var pem = root.Sign(request.Pem.Span, identity, TimeSpan.FromDays(90), DateTimeOffset.UtcNow.AddDays(-90 - daysAgo));
        return NodeCertificate.Create(pem, request.KeyPem.Span, TrustRoot.Parse(root.CertificatePem.Span), requireValidNow: false);
    }

    private static async Task<NodeCertificate> MemberAsync(TestManager manager, int daysAgo)
    {
        var (node, expired) = (TestManager.Node(s_node.NodeId), Expired(manager.Ca, s_node, daysAgo));
        node.Certificate.Certificate_ = ByteString.CopyFrom(expired.Pem.Span);
        await manager.CreateAsync(node);
        return expired;
    }

    private static IssueNodeCertificateRequest Request(NodeCertificate expired)
    {
        var csr = ByteString.CopyFrom(CertificateSigningRequest.Create().Pem.Span);
        return new() { Csr = csr, ExpiredCertificate = ByteString.CopyFrom(expired.Pem.Span), ExpiredSignature = ByteString.CopyFrom(ExpiredProof.Sign(expired, csr.Span)) };
    }

    private static async Task<string> RefusalAsync(TestManager manager, IssueNodeCertificateRequest request)
    {
        using var channel = manager.Channel(null);
        return (await Assert.ThrowsAsync<RpcException>(async () => await new NodeCAClient(channel).IssueNodeCertificateAsync(request)))!.Status.Detail;
    }
}
