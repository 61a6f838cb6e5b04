using System.Net;
using SwarmNet.Ca;
using SwarmNet.EngineApi;
using SwarmNet.Features.Volumes;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Volumes;

public sealed class VolumeLinkTests
{
    [Test]
    [CancelAfter(120_000)]
    public async Task Only_the_two_named_nodes_connect(CancellationToken cancellationToken)
    {
        using RootCa root = RootCa.Create(DateTimeOffset.UtcNow), otherRoot = RootCa.Create(DateTimeOffset.UtcNow);
        using var link = new VolumeLink();
        var address = new IPEndPoint(IPAddress.Loopback, link.Port);
        var accepting = link.AcceptAsync("target", Issue(root, "source"), cancellationToken);

        Assert.That(await TryConnectAsync("source", Issue(root, "third")), Is.Null, "another node");
        Assert.That(await TryConnectAsync("source", Issue(otherRoot, "target")), Is.Null, "another swarm's node");
        Assert.That(accepting.IsCompleted, Is.False);

        await using var reader = await TryConnectAsync("source", Issue(root, "target"));
        await using (var writer = await accepting)
        {
            await writer.WriteAsync("data"u8.ToArray(), cancellationToken);
            await writer.FlushAsync(cancellationToken);
        }

        using var text = new StreamReader(reader!);
        Assert.That(await text.ReadToEndAsync(cancellationToken), Is.EqualTo("data"));

        using var impostor = new VolumeLink();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        address = new IPEndPoint(IPAddress.Loopback, impostor.Port);
        var posing = impostor.AcceptAsync("target", Issue(root, "third"), ending.Token);
        Assert.That(await TryConnectAsync("source", Issue(root, "target")), Is.Null, "the target expects another source");
        await ending.CancelAsync();
        await ((Task)posing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        async Task<Stream?> TryConnectAsync(string sourceId, NodeCertificate own)
        {
            try
            {
                return await VolumeLink.ConnectAsync(address, sourceId, own, cancellationToken);
            }
            catch (ApiException)
            {
                return null;
            }
        }
    }

    private static NodeCertificate Issue(RootCa root, string nodeId)
    {
        var (request, identity) = (CertificateSigningRequest.Create(), new PeerIdentity("cluster", SwarmRoles.Worker, nodeId));
        var pem = root.Sign(request.Pem.Span, identity, RootCa.DefaultNodeValidity, DateTimeOffset.UtcNow);
        return NodeCertificate.Create(pem, request.KeyPem.Span, TrustRoot.Parse(root.CertificatePem.Span));
    }
}
