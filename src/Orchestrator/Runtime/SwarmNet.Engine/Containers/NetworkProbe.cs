using System.Net;
using System.Net.Sockets;
using SwarmNet.Grammar.Labels;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Containers;

/// <summary>A health check by HTTP or TCP. The daemon connects to the loopback address inside the container's network namespace.</summary>
internal sealed class NetworkProbe(ProbeLabel label, string value)
{
    /// <summary>Null if the labels ask for no such check.</summary>
    public static NetworkProbe? Of(IDictionary<string, string> labels) =>
        KnownLabels.HealthHttp.TextIn(labels) is { } http ? new(KnownLabels.HealthHttp, http)
        : KnownLabels.HealthTcp.TextIn(labels) is { } tcp ? new(KnownLabels.HealthTcp, tcp)
        : null;

    /// <summary>As a command would answer: 0 or 1, and a line. The line never holds what the server has sent, but for its status.</summary>
    public async Task<(int ExitCode, string Output)> RunAsync(string namespacePath, Action started, CancellationToken cancellationToken)
    {
        started();
        if (label.Parse(value) is not var (port, path))
        {
            return (1, LabelDefinition.Wrong(label.Name, value, label.Expected).Message);
        }

        var subject = label == KnownLabels.HealthHttp ? $"GET http://localhost:{port}{path}" : $"connect to localhost:{port}";
        try
        {
            using var network = NetworkNamespace.Open(namespacePath);
            await using var connection = await ConnectAsync(network, port, cancellationToken);
            if (label == KnownLabels.HealthTcp)
            {
                return (0, $"{subject}: accepted");
            }

            var status = await GetAsync(connection, new Uri($"http://localhost:{port}{path}"), cancellationToken);
            return (status is >= 200 and < 400 ? 0 : 1, $"{subject}: status {status}");
        }
        catch (Exception e) when (e is SocketException or HttpRequestException or LinuxException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return (1, $"{subject}: {(e is HttpRequestException ? "no valid HTTP response" : e.Message)}");
        }
    }

    private static async Task<int> GetAsync(Stream connection, Uri address, CancellationToken cancellationToken)
    {
        // The handler tries again when a connection ends without a byte.
        var connections = 0;
        using var http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            UseProxy = false,
            UseCookies = false,
            AllowAutoRedirect = false,
            ConnectCallback = (_, _) => connections++ == 0 ? ValueTask.FromResult(connection) : throw new IOException("closed"),
        });
        using var request = new HttpRequestMessage(HttpMethod.Get, address) { Headers = { ConnectionClose = true } };
        request.Headers.UserAgent.ParseAdd("swarmnet-health-check");
        using var response = await http.SendAsync(request, cancellationToken);
        return (int)response.StatusCode;
    }

    private static async Task<Stream> ConnectAsync(NetworkNamespace network, int port, CancellationToken cancellationToken)
    {
        SocketException? first = null;
        foreach (var address in (IPAddress[])[IPAddress.Loopback, IPAddress.IPv6Loopback])
        {
            Socket? socket = null;
            try
            {
                socket = network.CreateSocket(address.AddressFamily, SocketType.Stream);
                await socket.ConnectAsync(address, port, cancellationToken);
                (var stream, socket) = (new NetworkStream(socket, ownsSocket: true), null);
                return stream;
            }
            catch (Exception e) when (e is SocketException || (e is LinuxException && first is not null))
            {
                // A host may have no IPv6, so the first error is the one to report.
                first ??= (SocketException)e;
            }
            finally
            {
                socket?.Dispose();
            }
        }

        throw first!;
    }
}
