using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Upgrades;

[CancelAfter(60_000)]
public sealed class OldNodeRefusalTests
{
    private const string Reason = "too old for the swarm: the swarm uses an extended ingress network, which needs feature level 3";

    [Test]
    public async Task An_earlier_release_is_refused_at_its_join_and_after_a_downgrade(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var node = Releases.Node("back", 3);
        node.Status.State = NodeState.Down;
        await manager.CreateAsync(node);
        await manager.CreateAsync(new Network
        {
            Id = "grown",
            Spec = new() { Annotations = new() { Name = "grown" }, Ingress = true },
            Ipam = new() { Configs = { new IPAMConfig { Subnet = "10.0.0.0/24" }, new IPAMConfig { Subnet = "10.255.192.0/18" } } },
        });

        using var anonymous = manager.Channel(null);
        var ca = new NodeCA.NodeCAClient(anonymous);
        var request = new IssueNodeCertificateRequest
        {
            Csr = ByteString.CopyFrom(CertificateSigningRequest.Create().Pem.Span),
            Token = manager.WorkerToken.ToString(),
        };
        var join = await Assert.ThrowsAsync<RpcException>(async () => await ca.IssueNodeCertificateAsync(request, cancellationToken: cancellationToken));
        Assert.That(join!.Status.Detail, Does.Contain(Reason));
        Assert.That(manager.Store.View.Nodes.Count, Is.EqualTo(2), "no node was created");
        request.FeatureLevel = FeatureLevel.Current;
        var issued = await ca.IssueNodeCertificateAsync(request, cancellationToken: cancellationToken);
        Assert.That(FeatureLevel.Of(manager.Store.View.Nodes.Get(issued.NodeId)!), Is.EqualTo(FeatureLevel.Current));

        using var channel = manager.Channel(manager.Issue(SwarmRoles.Worker, "back"));
        using var session = new Protocol.Dispatcher.DispatcherClient(channel).Session(
            new SessionRequest { Description = Releases.Node("back", 2).Description }, cancellationToken: cancellationToken);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => session.ResponseStream.MoveNext(cancellationToken));
        Assert.That(refusal!.Status.Detail, Does.Contain(Reason));
        Assert.That(manager.Store.View.Nodes.Get("back")!.Status, Has.Property("State").EqualTo(NodeState.Down).And.Property("Message").Contain(Reason));
    }
}
