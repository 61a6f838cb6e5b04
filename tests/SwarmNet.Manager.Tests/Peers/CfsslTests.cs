using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using SwarmNet.Ca;
using SwarmNet.Manager.Certificates;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Raft;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Peers;

/// <summary>CFSSL's own server as a swarm's external CA.</summary>
[Category("Peers")]
[CancelAfter(120_000)]
public sealed class CfsslTests
{
    [Test]
    public async Task A_swarm_moves_to_an_external_root_and_away_again_over_mutual_TLS(CancellationToken cancellationToken)
    {
        await using var managers = await TestManagers.StartAsync(1);
        var manager = managers.Leader;
        using var cfssl = new Cfssl();
        await cfssl.StartAsync(manager.Store.View.Cluster!.RootCa.CaCert, cancellationToken);
        Assert.That(await RefusalAsync(() => ToExternalAsync(cfssl.Server(port: 1))), Does.Contain("no external CA has signed"));
        Assert.That(await RefusalAsync(() => ToExternalAsync(cfssl.Server("server"))), Does.Contain("\"client auth\""));
        Assert.That(await RefusalAsync(() => ToExternalAsync(cfssl.Server("cross"))), Does.Contain("it may sign certificates"));
        Assert.That(await RefusalAsync(() => manager.ChangeAsync(spec => spec.CaConfig.ExternalCas.Add(cfssl.Server()))), Does.Contain("neither has nor moves to"));

        await ToExternalAsync(cfssl.Server(port: 1), cfssl.Server(crossProfile: ""));
        var root = await FollowAsync();
        Assert.That((root.CaCert, root.CaKey.Length), Is.EqualTo((cfssl.Root.Certificate, 0)));
        var worker = await managers.EnterAsync(NodeRole.Worker, managers.Address(1));
        Assert.That((worker.Identity.Role, (worker.NotAfter - worker.NotBefore).TotalHours), Is.EqualTo((SwarmRoles.Worker, 48)));
        await manager.Control.RemoveNodeAsync(worker.Identity.NodeId, force: true, cancellationToken);

        var issuer = Issuer.Trusted(root, manager.Store.View.Cluster!.Spec.CaConfig);
        using var api = await issuer.IssueForServerAsync(["localhost", "::1"], manager.Security.Certificate, DateTimeOffset.UtcNow, cancellationToken);
        Assert.That(api.HasPrivateKey && api.MatchesHostname("::1"));
        await Assert.ThrowsAsync<CaException>(() => issuer.IssueForServerAsync(["localhost"], own: null, DateTimeOffset.UtcNow, cancellationToken), "the server demands a certificate");

        Assert.That(await RefusalAsync(() => manager.ChangeAsync(spec => spec.CaConfig.ExternalCas.Clear())), Does.Contain("corresponding to the current CA certificate"));
        Assert.That(await RefusalAsync(() => manager.ChangeAsync(spec => spec.CaConfig.SigningCaCert = TestRoots.Make().Certificate)), Does.Contain("from one external CA to a different"));
        Assert.That(await RefusalAsync(() => manager.ChangeAsync(spec => spec.CaConfig.ForceRotate++)), Does.Contain("by the option cross-profile"));
        await manager.ChangeAsync(spec => (spec.CaConfig.ForceRotate, spec.CaConfig.ExternalCas[1]) = (1, cfssl.Server()));
        Assert.That((await FollowAsync()).CaKey, Is.Not.Empty);
        Assert.That(manager.Store.View.Cluster!.Spec.CaConfig.ExternalCas, Is.Empty);

        Task ToExternalAsync(params ExternalCA[] servers) => manager.ChangeAsync(spec =>
        {
            spec.CaConfig.SigningCaCert = cfssl.Root.Certificate;
            spec.CaConfig.ExternalCas.Add(servers);
        });

        async Task<RootCA> FollowAsync()
        {
            manager.Security.Replace(await new CaClient(TimeProvider.System, new Random(1)).RenewAsync(manager.Security.Certificate, [managers.Address(1)], cancellationToken));
            await manager.Store.ReportAsync(manager.Security.Certificate);
            await Eventually.UntilAsync(() => manager.Store.View.Cluster!.RootCa.RootRotation is null, cancellationToken);
            var trusted = manager.Store.View.Cluster!.RootCa;
            manager.Security.Update(own => own.WithRoot(TrustRoot.Parse(trusted.CaCert.Span)));
            return trusted;
        }
    }

    [Test]
    public async Task A_silent_server_is_passed_over_and_a_request_gets_no_more_than_its_node_may_have(CancellationToken cancellationToken)
    {
        using var cfssl = new Cfssl();
        await cfssl.StartAsync(clients: null, cancellationToken);
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var config = new CAConfig { ExternalCas = { new ExternalCA { Url = $"https://{silent.LocalEndpoint}/", CaCert = cfssl.Root.Certificate }, cfssl.Server() } };
        var issuer = Issuer.Trusted(new RootCA { CaCert = cfssl.Root.Certificate }, config);
        var worker = new PeerIdentity("cluster", SwarmRoles.Worker, "node1");

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var greedy = new CertificateRequest($"CN=other, OU={SwarmRoles.Manager}, O=cluster", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(SwarmRoles.Manager);
        greedy.CertificateExtensions.Add(names.Build());
        var pem = await issuer.SignAsync(Encoding.ASCII.GetBytes(greedy.CreateSigningRequestPem()), worker, null, DateTimeOffset.UtcNow, cancellationToken);
        using var signed = X509Certificate2.CreateFromPem(Encoding.ASCII.GetString(pem));
        Assert.That(PeerIdentity.TryParse(signed, out var named) ? named : null, Is.EqualTo(worker));
        Assert.That(signed.MatchesHostname(SwarmRoles.Manager), Is.False);
    }

    private static async Task<string> RefusalAsync(Func<Task> change) => (await Assert.ThrowsAsync<ControlException>(() => change()))!.Message;
}
