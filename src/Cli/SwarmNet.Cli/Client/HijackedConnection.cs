using System.Net.Security;
using System.Net.Sockets;

namespace SwarmNet.Cli.Client;

/// <summary>A connection that carries bytes both ways after an upgrade (exec, attach). Owns the connection.</summary>
/// <param name="http">The client that has this connection only.</param>
/// <param name="response">The answer that upgraded it.</param>
/// <param name="transport">What lies below HTTP.</param>
internal sealed class HijackedConnection(HttpClient http, HttpResponseMessage response, Stream transport) : IDisposable
{
    /// <summary>To be read and written, by one thread each.</summary>
    public Stream Stream { get; } = response.Content.ReadAsStream();

    /// <summary>Tells the engine that no more input comes; its output can still be read.</summary>
    public void CloseWrite() => CloseWrite(transport);

    /// <summary>The same for a stream of <see cref="EngineHost.Connect"/>.</summary>
    public static void CloseWrite(Stream transport)
    {
        if (transport is SslStream tls)
        {
            tls.ShutdownAsync().GetAwaiter().GetResult();
        }
        else if (transport is SshStream ssh)
        {
            ssh.CloseWrite();
        }
        else
        {
            ((NetworkStream)transport).Socket.Shutdown(SocketShutdown.Send);
        }
    }

    public void Dispose()
    {
        response.Dispose();
        http.Dispose();
    }
}
