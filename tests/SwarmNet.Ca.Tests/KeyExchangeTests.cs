using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using SwarmNet.Protocol;

namespace SwarmNet.Ca;

[CancelAfter(20_000)]
public sealed class KeyExchangeTests
{
    // RFC 8446 §4.2.7 and §4.2.8: P-256, X25519, P-384, P-521 and X448; and one key share, for P-256.
    private const string Groups = "000A000C000A0017001D00180019001E";
    private const string KeyShare = "00330047004500170041";

    [Test]
    public async Task A_swarms_client_offers_P_256_first_and_other_clients_keep_the_hosts_order(CancellationToken cancellationToken)
    {
        var ours = await HelloAsync(
            server => SwarmTls.ConnectAsync($"{server}", SwarmRoles.CA, root: null, own: null, cancellationToken).AsTask(),
            cancellationToken);
        var other = await HelloAsync(
            async server =>
            {
                using var client = new TcpClient();
                await client.ConnectAsync(server, cancellationToken);
                await using var tls = new SslStream(client.GetStream());
                await tls.AuthenticateAsClientAsync(new() { TargetHost = "registry", AllowTlsResume = false }, cancellationToken);
            },
            cancellationToken);

        var isPostQuantum = SafeEvpPKeyHandle.OpenSslVersion >= 0x3050_0000;
        Assert.That(ours, isPostQuantum ? Does.Not.Contain(Groups) : Does.Contain(Groups).And.Contain(KeyShare));
        Assert.That(other, Does.Not.Contain(Groups));
    }

    /// <summary>The first TLS record of a client, in hexadecimal.</summary>
    private static async Task<string> HelloAsync(Func<IPEndPoint, Task> connect, CancellationToken cancellationToken)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var connecting = connect((IPEndPoint)listener.LocalEndpoint);
        byte[] record;
        using (var peer = await listener.AcceptTcpClientAsync(cancellationToken))
        {
            var header = new byte[5];
            await peer.GetStream().ReadExactlyAsync(header, cancellationToken);
            record = new byte[(header[3] << 8) | header[4]];
            await peer.GetStream().ReadExactlyAsync(record, cancellationToken);
        }

        await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Convert.ToHexString(record);
    }
}
