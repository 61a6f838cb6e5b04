using System.Security.Cryptography;
using Google.Protobuf;
using SwarmNet.Ca;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests.Simulation;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>A rotation of the root on a simulated leader; the tests play the nodes.</summary>
public sealed class RootRotatorTests
{
    private SimCluster _swarm = null!;

    private RootCA Root => _swarm.View.Cluster!.RootCa;

    private List<string> Asked =>
        [.. _swarm.View.Nodes.All.Where(node => node.Certificate.Status.State == IssuanceStatus.Types.State.IssuanceRotate).Select(node => node.Id)];

    [SetUp]
    public void SetUp()
    {
        _swarm = new SimCluster(1);
        _swarm.Commit(transaction =>
        {
            var cluster = transaction.View.Cluster!.Clone();
            cluster.RootCa = new RootChange(null, DateTimeOffset.UtcNow).First(cluster.Spec.CaConfig);
            transaction.Update(cluster);
        });
    }

    [TearDown]
    public async Task TearDown() => await _swarm.DisposeAsync();

    [Test]
    public async Task Nodes_move_in_batches_under_changing_leaders_and_then_root_and_tokens_change()
    {
        await AddAsync(35);
        var before = Root;
        var next = (await RotateAsync()).RootCa.RootRotation;
        Assert.That(Asked, Has.Count.EqualTo(RootRotator.Batch));
        _swarm.Elect();
        Pass();
        Assert.That(Asked, Has.Count.EqualTo(RootRotator.Batch), "no more until these have renewed");
        await RenewAsync(Asked);
        Assert.That(Asked, Has.Count.EqualTo(5));
        Assert.That((Root.CaCert, Root.JoinTokens), Is.EqualTo((before.CaCert, before.JoinTokens)));

        _swarm.Elect();
        await RenewAsync(Asked);
        Assert.That((Root.CaCert, Root.CaKey, Root.RootRotation), Is.EqualTo((next.CaCert, next.CaKey, (RootRotation?)null)));
        Assert.That(JoinToken.TryParse(Root.JoinTokens.Manager, out var token) && token.Matches(next.CaCert.Span));
        Assert.That(before.JoinTokens.Manager, Does.Not.Contain(token!.Secret));
        Assert.That(Root.CaCertHash, Is.Not.EqualTo(before.CaCertHash));
    }

    [Test]
    public async Task A_node_that_is_down_holds_it_up_until_it_is_removed()
    {
        var down = (await AddAsync(3))[0];
        _swarm.UpdateNode(down, node => node.Status.State = NodeState.Down);
        await RotateAsync();
        Assert.That(Asked, Has.Count.EqualTo(2).And.No.Member(down));
        await RenewAsync(Asked);
        Assert.That(Root.RootRotation, Is.Not.Null);
        _swarm.Commit(transaction => transaction.Remove(transaction.View.Nodes.Get(down)!));
        Pass();
        Assert.That(Root.RootRotation, Is.Null);
    }

    [Test]
    public async Task A_second_rotation_replaces_the_first_and_the_present_root_turns_it_back()
    {
        var nodes = await AddAsync(2);
        var before = Root;
        var first = (await RotateAsync()).RootCa.RootRotation;
        await RenewAsync([nodes[0]]);
        Assert.That((await RotateAsync()).RootCa.RootRotation.CaCert, Is.Not.EqualTo(first.CaCert));
        Assert.That(Asked, Is.EquivalentTo(nodes));
        await RenewAsync([nodes[0]]);

        await ChangeAsync(config => (config.SigningCaCert, config.SigningCaKey) = (before.CaCert, before.CaKey));
        Assert.That(Asked, Has.Member(nodes[0]));
        await RenewAsync(Asked);
        Assert.That((Root.CaCert, Root.JoinTokens, Root.RootRotation), Is.EqualTo((before.CaCert, before.JoinTokens, (RootRotation?)null)));
    }

    [Test]
    public async Task Managers_wait_for_nodes_that_still_trust_the_root_before_the_present_one()
    {
        var nodes = await AddAsync(2);
        _swarm.UpdateNode(nodes[0], node => node.Role = NodeRole.Manager);
        _swarm.UpdateNode(nodes[1], node => node.Description.TlsInfo.TrustRoot = TestRoots.Make().Certificate);
        await RotateAsync();
        Assert.That(Asked, Is.EqualTo(nodes[1..]));
        await RenewAsync(Asked);
        Assert.That(Asked, Is.EqualTo(nodes[..1]));
    }

    [Test]
    public async Task A_given_root_is_taken_and_its_key_is_not_in_the_specification()
    {
        await AddAsync(1);
        var (certificate, key) = TestRoots.Make(RSA.Create(2048));
        var cluster = await ChangeAsync(config => (config.SigningCaCert, config.SigningCaKey) = (ByteString.CopyFromUtf8("words\n" + certificate.ToStringUtf8()), key));
        Assert.That(cluster.Spec.CaConfig.SigningCaKey, Is.Empty);
        Assert.That((await ChangeAsync(_ => { })).RootCa, Is.EqualTo(cluster.RootCa), "other updates leave it alone");
        await RenewAsync(Asked);
        Assert.That((Root.CaCert, Root.CaKey), Is.EqualTo((certificate, key)));
    }

    [Test]
    public async Task What_cannot_be_a_root_is_refused_and_nothing_changes()
    {
        var (before, good) = (Root, TestRoots.Make());
        var sameKey = ECDsa.Create();
        sameKey.ImportFromPem(before.CaKey.ToStringUtf8());
        ((ByteString Certificate, ByteString Key) Root, string Refusal)[] cases =
        [
            (TestRoots.Make(days: 300), "CA certificate expires too soon"),
            (TestRoots.Make(isCa: false), "may not sign certificates"),
            (TestRoots.Make(pathLength: 0), "could never sign its successor"),
            (TestRoots.Make(hasKeyId: false), "subject key identifier"),
            (TestRoots.Make(RSA.Create(1024)), "at least 2048 bits"),
            (TestRoots.Make(sameKey), "identical key"),
            ((good.Certificate, before.CaKey), "not a PEM pair"),
            ((ByteString.CopyFrom([.. good.Certificate, .. before.CaCert]), good.Key), "cannot contain multiple certificates"),
            ((ByteString.CopyFromUtf8("frob"), good.Key), "holds no certificate"),
            ((good.Certificate, ByteString.Empty), "external CA corresponding to the desired CA certificate"),
        ];
        foreach (var (root, refusal) in cases)
        {
            var error = await Assert.ThrowsAsync<ControlException>(() => ChangeAsync(config => (config.SigningCaCert, config.SigningCaKey) = root));
            Assert.That(error!.Message, Does.Contain(refusal));
        }

        Assert.That(Root, Is.EqualTo(before));
    }

    private async Task<List<string>> AddAsync(int count)
    {
        _swarm.AddNodes(count);
        List<string> nodes = [.. _swarm.Nodes.Select(node => node.Id)];
        await RenewAsync(nodes);
        return nodes;
    }

    private Task<Cluster> RotateAsync() => ChangeAsync(config => config.ForceRotate++);

    private async Task<Cluster> ChangeAsync(Action<CAConfig> change)
    {
        var cluster = await new ControlApi(_swarm.Store).ChangeAsync(_swarm.Store, spec => change(spec.CaConfig));
        Pass();
        return cluster;
    }

    private async Task RenewAsync(List<string> nodes)
    {
        var request = CertificateSigningRequest.Create();
        foreach (var id in nodes)
        {
            var identity = new PeerIdentity("cluster", SwarmRoles.Worker, id);
            var pem = await Issuer.Signing(Root, null).SignAsync(request.Pem, identity, null, DateTimeOffset.UtcNow, default);
            var tls = NodeCertificate.Create(pem, request.KeyPem.Span, TrustRoot.Parse(Root.CaCert.Span)).TlsInfo;
            _swarm.UpdateNode(id, node => (node.Certificate, node.Description.TlsInfo) = (NodeCaService.Issued(ByteString.Empty, identity, pem), tls));
        }

        Pass();
    }

    private void Pass() => _swarm.Advance(TimeSpan.FromSeconds(3));
}
