using System.Net;
using System.Net.Sockets;
using SwarmNet.Engine.Images;
using SwarmNet.Engine.Registry;

namespace SwarmNet.Engine.Tests.Registry;

internal sealed class ArchiveDownloadTests
{
    [Test]
    [CancelAfter(30_000)]
    public async Task A_server_that_stalls_after_its_headers_ends_the_download(CancellationToken cancellationToken)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var clock = new RetryClock();
        var options = new RegistryOptions { Time = clock, Proxy = new WebProxy() };
        var download = ArchiveDownload.RunAsync($"http://{listener.LocalEndpoint}/secret.tar", options, ReadAsync, cancellationToken);
        using var client = await listener.AcceptSocketAsync(cancellationToken);
        await client.SendAsync("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npart"u8.ToArray(), cancellationToken);

        var error = await Assert.ThrowsAsync<ImageException>(() => download);
        Assert.That(
            error!.Message, Is.EqualTo($"cannot download the archive from {listener.LocalEndpoint}: the server sent nothing for 30 s"));

        async Task ReadAsync(Stream body)
        {
            await body.ReadExactlyAsync(new byte[4], cancellationToken);
            var rest = body.CopyToAsync(Stream.Null, cancellationToken);
            clock.ExpireTimeouts();
            await rest;
        }
    }
}
