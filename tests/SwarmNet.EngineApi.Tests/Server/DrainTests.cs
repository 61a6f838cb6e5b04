using System.Net.Sockets;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
[CancelAfter(60_000)]
internal sealed class DrainTests
{
    [Test]
    public async Task A_connection_accepted_just_before_the_stop_gets_its_first_request_answered(CancellationToken cancellationToken)
    {
        var engine = await TestEngine.StartAsync(configure: options => options with { DrainTimeout = TimeSpan.FromMinutes(2) });
        using var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await client.ConnectAsync(new UnixDomainSocketEndPoint(engine.Socket), cancellationToken);

        // Connections are accepted in order, so this answer shows that the first one is accepted.
        await engine.Http.GetStringAsync(new Uri("http://engine/_ping"), cancellationToken);
        var stopped = engine.DisposeAsync();
        while (File.Exists(engine.Socket))
        {
            await Task.Delay(10, cancellationToken);
        }

        await client.SendAsync("GET /_ping HTTP/1.0\r\n\r\n"u8.ToArray(), cancellationToken);
        using var answer = new StreamReader(new NetworkStream(client));

        Assert.That(await answer.ReadToEndAsync(cancellationToken), Does.StartWith("HTTP/1.1 200").And.EndWith("OK"));
        await stopped;
    }
}
