using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using SwarmNet.EngineApi.Http;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
[CancelAfter(30_000)]
internal sealed class HijackedConnectionTests
{
    /// <summary>The head fits into the socket at once: nothing but waiting for the client keeps the call from being complete when it returns.</summary>
    [Test]
    public async Task Nobody_can_write_behind_the_head_before_the_client_has_read_it(CancellationToken cancellationToken)
    {
        var address = new UnixDomainSocketEndPoint($"\0{Guid.NewGuid()}");
        using Socket listener = new(AddressFamily.Unix, SocketType.Stream, default), client = new(AddressFamily.Unix, SocketType.Stream, default);
        listener.Bind(address);
        listener.Listen();
        await client.ConnectAsync(address, cancellationToken);
        using var server = await listener.AcceptAsync(cancellationToken);
        var (http, ends) = (new DefaultHttpContext(), new Ends(server, new Pipe().Reader, new Pipe().Writer));
        await using var connection = new DefaultConnectionContext { Transport = ends };
        http.Features.Set<IConnectionTransportFeature>(connection);
        http.Features.Set<IConnectionSocketFeature>(ends);

        var taken = HijackedConnection.TakeAsync(new ApiRequest(http, default, new Dictionary<string, string>()));

        Assert.That((taken.IsCompleted, client.Available > 0), Is.EqualTo((false, true)));
        await client.ReceiveAsync(new byte[4096], cancellationToken);
        await taken.WaitAsync(cancellationToken);
    }

    private sealed record Ends(Socket Socket, PipeReader Input, PipeWriter Output) : IConnectionSocketFeature, IDuplexPipe;
}
