using System.Net;
using System.Net.Sockets;
using SwarmNet.EngineApi.Http;

namespace SwarmNet.EngineApi.Tests.Http;

internal sealed class LingeringCloseTests
{
    [Test]
    public async Task A_client_that_has_gone_is_no_error([Values] bool isKnownBefore)
    {
        using var listener = Listen();
        using var client = Connect(listener);
        using var socket = await listener.AcceptAsync();
        client.LingerState = new LingerOption(true, 0);
        client.Close();
        if (isKnownBefore)
        {
            Assert.That(() => socket.Receive(new byte[1]), Throws.TypeOf<SocketException>());
        }

        var output = LingeringClose.OpenOutput(socket, out var sent);
        while (!(await output.WriteAsync(new byte[1 << 16])).IsCompleted)
        {
        }

        await sent;
    }

    [Test]
    public async Task A_failure_of_the_output_is_not_taken_for_a_client_that_has_gone()
    {
        using var listener = Listen();
        using var client = Connect(listener);
        using var socket = await listener.AcceptAsync();

        await LingeringClose.OpenOutput(socket, out var sent).CompleteAsync(new IOException("the source has failed"));

        await Assert.ThatAsync(() => sent, Throws.TypeOf<IOException>());
    }

    [Test]
    public async Task A_socket_that_cannot_carry_the_output_fails_the_writer()
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await socket.ConnectAsync(socket.LocalEndPoint!);

        var output = LingeringClose.OpenOutput(socket, out var sent);

        await Assert.ThatAsync(() => sent, Throws.TypeOf<IOException>());
        await Assert.ThatAsync(() => output.WriteAsync(new byte[1]).AsTask(), Throws.TypeOf<IOException>());
    }

    private static Socket Listen()
    {
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        return listener;
    }

    private static Socket Connect(Socket listener)
    {
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.Connect(listener.LocalEndPoint!);
        return client;
    }
}
