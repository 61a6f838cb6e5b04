using System.Security.Authentication;
using Google.Protobuf;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Manager.Raft;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Tests.Upgrades;

[CancelAfter(60_000)]
public sealed class OldNodeRefusalTests
{
    private const string Reason = "Upgrade it to build 1815 first, or stop all nodes and upgrade them together";

    [Test]
    public async Task A_release_below_the_floor_is_refused_at_its_join_and_its_session(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var node = Releases.Node("back", FeatureLevel.Floor - 1);
        node.Status.State = NodeState.Down;
        await manager.CreateAsync(node);

        using var anonymous = manager.Channel(null);
        var ca = new NodeCA.NodeCAClient(anonymous);
        var request = new IssueNodeCertificateRequest
        {
            Csr = ByteString.CopyFrom(CertificateSigningRequest.Create().Pem.Span),
            Token = manager.WorkerToken.ToString(),
            FeatureLevel = FeatureLevel.Floor - 1,
        };
        var join = await Assert.ThrowsAsync<RpcException>(async () => await ca.IssueNodeCertificateAsync(request, cancellationToken: cancellationToken));
        Assert.That(join!.Status.Detail, Does.Contain(Reason));
        Assert.That(manager.Store.View.Nodes.Count, Is.EqualTo(2), "no node was created");
        request.FeatureLevel = FeatureLevel.Current;
        var issued = await ca.IssueNodeCertificateAsync(request, cancellationToken: cancellationToken);
        Assert.That(FeatureLevel.Of(manager.Store.View.Nodes.Get(issued.NodeId)!), Is.EqualTo(FeatureLevel.Current));

        using var channel = manager.Channel(manager.Issue(SwarmRoles.Worker, "back"));
        using var session = new Protocol.Dispatcher.DispatcherClient(channel).Session(
            new SessionRequest { Description = node.Description }, cancellationToken: cancellationToken);
        var refusal = await Assert.ThrowsAsync<RpcException>(() => session.ResponseStream.MoveNext(cancellationToken));
        Assert.That(refusal!.Status.Detail, Does.Contain(Reason));
        Assert.That(manager.Store.View.Nodes.Get("back")!.Status, Has.Property("State").EqualTo(NodeState.Down).And.Property("Message").Contain(Reason));
    }

    /// <summary>This manager serves no Raft, so it lacks the names of both levels, as a release below the floor does.</summary>
    [Test]
    public async Task The_stored_level_explains_a_manager_without_our_Raft_protocols(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        var own = manager.Issue(SwarmRoles.Manager, "other");
        Task ConnectAsync() => RaftProtocols.ConnectAsync(manager.Store, manager.Address, TestManager.ManagerId, own, cancellationToken);
        await Assert.ThatAsync(ConnectAsync, Throws.TypeOf<AuthenticationException>());

        var stored = manager.Store.View.Nodes.Get(TestManager.ManagerId)!;
        await manager.UpdateAsync(stored, node => node.JoinFeatureLevel = FeatureLevel.Floor - 1);
        await Assert.ThatAsync(ConnectAsync, Throws.TypeOf<NotSupportedException>().With.Message.Contains(Reason));
    }
}
