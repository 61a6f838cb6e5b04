using System.IO.Compression;
using System.Net.Http.Headers;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using SwarmNet.Ca;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Certificates;

/// <summary>What every call on a manager's port is held to, whichever service it is for.</summary>
[CancelAfter(30_000)]
public sealed class CallTests
{
    [Test]
    public void Roles_are_declared_for_every_method_and_no_other_may_be_called()
    {
        ServiceDescriptor[] services =
        [
            Protocol.CA.Descriptor, Protocol.NodeCA.Descriptor, Protocol.Dispatcher.Descriptor, Protocol.ResourceAllocator.Descriptor, Protocol.LogBroker.Descriptor,
            Protocol.Health.Descriptor, Protocol.RaftMembership.Descriptor, Heartbeats.Descriptor,
        ];
        var paths = services.SelectMany(service => service.Methods).Select(method => $"/{method.Service.FullName}/{method.Name}");
        Assert.That(CallRoles.With([]).Keys, Is.EquivalentTo(paths));
        var manager = new PeerIdentity("swarm", SwarmRoles.Manager, "node");
        Assert.That(
            Authorizer.Check(CallRoles.With([]), "/docker.swarmkit.v1.Dispatcher/Tasks", manager, new Cluster { Id = "swarm" }).StatusCode,
            Is.EqualTo(StatusCode.PermissionDenied));
    }

    [Test]
    public async Task A_sentence_arrives_whatever_is_in_it(CancellationToken cancellationToken)
    {
        const string Name = "größer als 100 %\nzweite Zeile %41";
        await using var manager = await TestManager.StartAsync();
        using var node = await manager.AddNodeAsync("node1");
        var request = new AttachNetworkRequest { Config = new NetworkAttachmentConfig { Target = Name } };
        var refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await new ResourceAllocatorClient(node).AttachNetworkAsync(request, cancellationToken: cancellationToken));
        Assert.That(refusal!.Status, Is.EqualTo(new Status(StatusCode.NotFound, $"network {Name} not found")));
    }

    [Test]
    public async Task A_fault_of_ours_is_told_without_details_and_a_store_that_takes_nothing_as_such(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        await manager.CreateAsync(
            new Network { Id = "open", Spec = new NetworkSpec { Annotations = new Annotations { Name = "open" }, Attachable = true } },
            new Network { Id = "half" });
        using var node = await manager.AddNodeAsync("node1");
        var fault = await RefusalAsync("half");
        Assert.That((fault.StatusCode, fault.Detail), Is.EqualTo((StatusCode.Unknown, "The call failed by an error in the server; its log says more.")));
        manager.BeforeWrite = () => throw Store.StoreException.NotLeader();
        Assert.That((await RefusalAsync("open")).StatusCode, Is.EqualTo(StatusCode.Unavailable));

        async Task<Status> RefusalAsync(string network)
        {
            var request = new AttachNetworkRequest { Config = new NetworkAttachmentConfig { Target = network } };
            return (await Assert.ThrowsAsync<RpcException>(
                async () => await new ResourceAllocatorClient(node).AttachNetworkAsync(request, cancellationToken: cancellationToken)))!.Status;
        }
    }

    [Test]
    public async Task A_message_has_a_bound_and_a_compressed_one_none_so_it_is_not_taken(CancellationToken cancellationToken)
    {
        await using var manager = await TestManager.StartAsync();
        using var stranger = manager.Channel(null);
        var large = new IssueNodeCertificateRequest { Csr = ByteString.CopyFrom(new byte[(4 << 20) + 1]) };
        var refusal = await Assert.ThrowsAsync<RpcException>(
            async () => await new NodeCAClient(stranger).IssueNodeCertificateAsync(large, cancellationToken: cancellationToken));
        Assert.That(refusal!.StatusCode, Is.EqualTo(StatusCode.ResourceExhausted));

        using var bomb = new MemoryStream();
        await using (var gzip = new GZipStream(bomb, CompressionLevel.Optimal, leaveOpen: true))
        {
            large.WriteTo(gzip);
        }

        var content = new ByteArrayContent([1, 0, 0, (byte)(bomb.Length >> 8), (byte)bomb.Length, .. bomb.ToArray()]);
        content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://swarm-manager/docker.swarmkit.v1.NodeCA/IssueNodeCertificate")
        {
            Version = System.Net.HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = content,
        };
        request.Headers.Add("grpc-encoding", "gzip");
        using var http = new HttpMessageInvoker(SwarmTls.Handler(manager.Address, SwarmRoles.CA, manager.Root, null));
        using var response = await http.SendAsync(request, cancellationToken);
        Assert.That(response.Headers.GetValues("grpc-status").Single(), Is.EqualTo("12"), "Unimplemented");
    }
}
