using Google.Protobuf;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

public sealed class IssuerTests
{
    [Test]
    public async Task Each_root_signs_with_its_own_key_when_roots_take_turns()
    {
        var now = DateTimeOffset.UtcNow;
        using RootCa first = RootCa.Create(now), second = RootCa.Create(now);
        Issuer[] issuers = [Of(first), Of(second)];
        await Parallel.ForAsync(0, 8, async (turn, cancellationToken) =>
        {
            var (issuer, request) = (issuers[turn % 2], CertificateSigningRequest.Create());
            var identity = new PeerIdentity(TestSwarm.ClusterId, SwarmRoles.Worker, $"node{turn}");
            var pem = await issuer.SignAsync(request.Pem, identity, null, now, cancellationToken);
            var certificate = NodeCertificate.Create(pem, request.KeyPem.Span, TrustRoot.Parse(issuer.Certificate.Span));
            Assert.That(certificate.Identity, Is.EqualTo(identity));
        });
    }

    [Test]
    public async Task A_loaded_key_does_not_sign_for_another_certificate()
    {
        var now = DateTimeOffset.UtcNow;
        using RootCa first = RootCa.Create(now), second = RootCa.Create(now);
        var (issuer, request) = (Of(first), CertificateSigningRequest.Create());
        var identity = new PeerIdentity(TestSwarm.ClusterId, SwarmRoles.Worker, "node1");
        await issuer.SignAsync(request.Pem, identity, null, now, default);
        var mixed = issuer with { Certificate = Of(second).Certificate };
        await Assert.ThrowsAsync<CaException>(() => mixed.SignAsync(request.Pem, identity, null, now, default));
    }

    private static Issuer Of(RootCa root) =>
        new(ByteString.CopyFrom(root.CertificatePem.Span), ByteString.CopyFrom(root.KeyPem.Span), ByteString.Empty, null);
}
