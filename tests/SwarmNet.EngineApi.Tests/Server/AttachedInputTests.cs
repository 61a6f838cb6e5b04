using System.Net.Sockets;
using System.Text;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>What the end of an attached client's input does to a container without a terminal.</summary>
[TestFixture]
[Category("Kernel")]
[Category("Peers")]
[CancelAfter(90_000)]
internal sealed class AttachedInputTests : EmbeddedRuntime
{
    [Test]
    public async Task The_end_of_a_clients_input_detaches_it_from_a_container_whose_input_stays_open(
        CancellationToken cancellationToken)
    {
        await DockerAsync("run", "-di", "--name", "reader", "--network", "none", "box:1", Busybox, "cat");
        using var client = await AttachAsync(cancellationToken);
        await using var rest = new NetworkStream(client);
        client.Shutdown(SocketShutdown.Send);
        await rest.CopyToAsync(Stream.Null, cancellationToken);

        Assert.That(await DockerAsync("inspect", "-f", "{{.State.Status}}", "reader"), Is.EqualTo("running\n"));
    }

    [Test]
    public async Task A_client_that_dies_ends_the_input_of_its_container(CancellationToken cancellationToken)
    {
        await DockerAsync("create", "-i", "--name", "reader", "--network", "none", "box:1", Busybox, "cat");
        await DockerAsync("start", "reader");

        // A socket that is closed with unread bytes resets its connection.
        (await AttachAsync(cancellationToken)).Dispose();

        Assert.That(await DockerAsync("wait", "reader"), Is.EqualTo("0\n"));
    }

    /// <summary>Attaches, and reads only the first byte of the response.</summary>
    private async Task<Socket> AttachAsync(CancellationToken cancellationToken)
    {
        var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await client.ConnectAsync(new UnixDomainSocketEndPoint(Engine.Socket), cancellationToken);
        var head = "POST /containers/reader/attach?stream=1&stdin=1 HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n";
        await client.SendAsync(Encoding.ASCII.GetBytes(head), cancellationToken);
        await client.ReceiveAsync(new byte[1], cancellationToken);
        return client;
    }
}
