using System.Net;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using SwarmNet.Ca;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>An external CA that answers something else than it was asked for.</summary>
[CancelAfter(60_000)]
public sealed class ExternalAnswerTests
{
    [Test]
    public async Task No_answer_is_believed(CancellationToken cancellationToken)
    {
        var now = DateTimeOffset.UtcNow;
        using RootCa root = RootCa.Create(now), foreign = RootCa.Create(now);
        var (request, worker) = (CertificateSigningRequest.Create(), new PeerIdentity("cluster", SwarmRoles.Worker, "node1"));
        var answer = "";
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration().ConfigureKestrel(
            kestrel => kestrel.Listen(IPAddress.Loopback, 0, port => port.UseHttps(root.IssueForServer(["127.0.0.1"], now))));
        await using var server = builder.Build();
        server.Run(http => http.Response.WriteAsync(answer));
        await server.StartAsync(cancellationToken);

        (string Answer, string Refusal)[] cases =
        [
            (Signed(root, request, worker with { Role = SwarmRoles.Manager }, now), "its subject is"),
            (Signed(root, request, worker with { NodeId = "node2" }, now), "its subject is"),
            (Signed(root, CertificateSigningRequest.Create(), worker, now), "for another key"),
            (Signed(foreign, request, worker, now), "unknown authority"),
            (Signed(root, request, worker, now.AddDays(-91)), "has expired"),
            (Signed(root, request, worker, now) + new string(' ', CfsslClient.MaxAnswerBytes), $"{CfsslClient.MaxAnswerBytes}"),
            ("""{"success":false,"errors":[{"code":5300,"message":"policy"}]}""", "policy"),
            ("""{"success":true,"result":{"certificate":null}}""", "without a certificate"),
            ("[\u001b", "without a certificate: ["),
        ];
        foreach (var (given, refusal) in cases)
        {
            answer = given;
            Assert.That((await Assert.ThrowsAsync<CaException>(() => AskAsync(root)))!.Message, Does.Contain(refusal));
        }

        answer = Signed(foreign, request, worker, now);
        await Assert.ThrowsAsync<CaException>(() => AskAsync(foreign), "the server's own certificate is not of that root");
        answer = Signed(root, request, worker, now);
        Assert.That(await AskAsync(root), Is.Not.Empty);

        // With the key at hand: it is not used in the place of a server that fails.
        Task<byte[]> AskAsync(RootCa of)
        {
            var certificate = ByteString.CopyFrom(of.CertificatePem.Span);
            var config = new CAConfig { ExternalCas = { new ExternalCA { Url = server.Urls.Single(), CaCert = certificate } } };
            return new Issuer(certificate, ByteString.CopyFrom(of.KeyPem.Span), ByteString.Empty, config).SignAsync(request.Pem, worker, null, now, cancellationToken);
        }
    }

    [TestCase("http://ca/sign", "profile", "must be like https://")]
    [TestCase("https://me:secret@ca/sign", "profile", "without user or password")]
    [TestCase("https://ca/sign", "frob", "has no option frob")]
    public void A_server_is_named_by_HTTPS_and_known_options(string url, string option, string refusal) => Assert.That(
        () => ClusterValidator.Check(new ClusterSpec { CaConfig = new CAConfig { ExternalCas = { new ExternalCA { Url = url, Options = { [option] = "x" } } } } }),
        Throws.TypeOf<ControlException>().With.Message.Contains(refusal));

    private static string Signed(RootCa root, CertificateSigningRequest request, PeerIdentity identity, DateTimeOffset now) =>
        $$$"""{"success":true,"result":{"certificate":"{{{JsonEncodedText.Encode(Encoding.ASCII.GetString(root.Sign(request.Pem.Span, identity, RootCa.DefaultNodeValidity, now)))}}}"}}""";
}
