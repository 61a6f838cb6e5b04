using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using SwarmNet.Ca;

namespace SwarmNet.Features.Volumes;

/// <summary>
/// A direct connection for one volume between two nodes that the leader has named to each other. The source listens on a port of the
/// kernel's choice, and each side accepts only the other's node certificate.
/// </summary>
internal sealed class VolumeLink : IDisposable
{
    // Short, because a firewall that drops the connection delays every move by this.
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_handshakeTimeout = TimeSpan.FromSeconds(30);

    private readonly TcpListener _listener = TcpListener.Create(0);

    public VolumeLink() => _listener.Start();

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Connects to the source. What is written to the stream must be flushed.</summary>
    public static async Task<Stream> ConnectAsync(
        IPEndPoint source, string sourceId, NodeCertificate own, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 10);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 5);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 4);
        return await TryOpenAsync(socket, ConnectAsync, cancellationToken)
            ?? throw new ApiException(502, $"there is no direct connection to {source}");

        async Task<SslStream> ConnectAsync(CancellationToken token)
        {
            using var connecting = CancellationTokenSource.CreateLinkedTokenSource(token);
            connecting.CancelAfter(s_connectTimeout);
            await socket.ConnectAsync(source, connecting.Token);
            var tls = new SslStream(new BatchingStream(socket));
            await tls.AuthenticateAsClientAsync(
                new SslClientAuthenticationOptions
                {
                    TargetHost = sourceId,
                    ClientCertificateContext = own.Context,
                    CertificateChainPolicy = own.Root.CreatePolicy(),
                    RemoteCertificateValidationCallback = Only(sourceId, own),
                    AllowTlsResume = false,
                },
                token);

            // In TLS 1.3 a client's handshake ends before the server has judged its certificate.
            await tls.ReadExactlyAsync(new byte[1], token);
            return tls;
        }
    }

    /// <summary>Waits for the target, and then stops listening. What is written to the stream must be flushed.</summary>
    public async Task<Stream> AcceptAsync(string targetId, NodeCertificate own, CancellationToken cancellationToken)
    {
        while (true)
        {
            var socket = await _listener.AcceptSocketAsync(cancellationToken);
            if (await TryOpenAsync(socket, token => GreetAsync(socket, token), cancellationToken) is { } tls)
            {
                _listener.Stop();
                return tls;
            }
        }

        async Task<SslStream> GreetAsync(Socket socket, CancellationToken token)
        {
            var tls = new SslStream(new BatchingStream(socket));
            await tls.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions
                {
                    ServerCertificateContext = own.Context,
                    ClientCertificateRequired = true,
                    CertificateChainPolicy = own.Root.CreatePolicy(),
                    RemoteCertificateValidationCallback = Only(targetId, own),
                    AllowTlsResume = false,
                },
                token);
            await tls.WriteAsync(new byte[1], token);
            await tls.FlushAsync(token);
            return tls;
        }
    }

    public void Dispose() => _listener.Dispose();

    private static RemoteCertificateValidationCallback Only(string nodeId, NodeCertificate own) => (_, certificate, _, errors) =>
        errors == SslPolicyErrors.None && certificate is X509Certificate2 shown && PeerIdentity.TryParse(shown, out var peer)
        && peer.NodeId == nodeId && peer.ClusterId == own.Identity.ClusterId;

    /// <summary>Null if the peer is silent, absent or the wrong one. The socket is then closed.</summary>
    private static async Task<SslStream?> TryOpenAsync(
        Socket socket, Func<CancellationToken, Task<SslStream>> open, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(s_handshakeTimeout);
        try
        {
            return await open(deadline.Token);
        }
        catch (Exception e) when (e is IOException or SocketException or AuthenticationException or OperationCanceledException)
        {
            socket.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <summary>SslStream reads and writes one record of 16 KiB at a time, each with a system call of its own.</summary>
    [SuppressMessage("Usage", "CA2213", Justification = "The buffer holds only memory, and disposing it would block to flush it.")]
    private sealed class BatchingStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        private const int BatchBytes = 256 << 10;

        private readonly byte[] _input = new byte[BatchBytes];
        private readonly BufferedStream _output = new(new NetworkStream(socket), BatchBytes);
        private Memory<byte> _unread;

        /// <summary>BufferedStream would wait for more when it has less than is asked for, while the peer waits for an answer.</summary>
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (_unread.IsEmpty)
            {
                _unread = _input.AsMemory(0, await base.ReadAsync(_input, cancellationToken));
            }

            var count = Math.Min(buffer.Length, _unread.Length);
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
            return count;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            _output.WriteAsync(buffer, cancellationToken);

        public override Task FlushAsync(CancellationToken cancellationToken) => _output.FlushAsync(cancellationToken);
    }
}
