using System.Net;
using System.Net.Sockets;
using SwarmNet.Grammar.Labels;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.SockDiag;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// A health check by HTTP or TCP. The daemon connects inside the container's network namespace: to the loopback address, or else to the
/// container's own address on which the port is bound.
/// </summary>
internal sealed class NetworkProbe(ProbeLabel label, string value)
{
    private const int MaxOwnAddresses = 4;

    /// <summary>The port that is checked; null if the label is malformed.</summary>
    public int? Port => label.Parse(value) is var (port, _) ? port : null;

    /// <summary>Null if the labels ask for no such check.</summary>
    public static NetworkProbe? Of(IDictionary<string, string> labels) =>
        KnownLabels.HealthHttp.TextIn(labels) is { } http ? new(KnownLabels.HealthHttp, http)
        : KnownLabels.HealthTcp.TextIn(labels) is { } tcp ? new(KnownLabels.HealthTcp, tcp)
        : null;

    /// <summary>Whether a run of an HTTP check has passed with a status from 300 to 399.</summary>
    public static bool IsRedirect(HealthProbe run) =>
        run.Output.StartsWith("GET http://localhost:", StringComparison.Ordinal) && run.Output.Split(' ') is [.., "status", ['3', _, _]];

    /// <summary>The listening TCP sockets of a network namespace; none if the kernel does not tell.</summary>
    public static List<IPEndPoint> ListenersIn(string namespacePath)
    {
        try
        {
            using var network = NetworkNamespace.Open(namespacePath);
            using var diag = SockDiagSocket.Open(network);
            return [.. diag.GetSockets(ProtocolType.Tcp, SocketStates.Listen).Select(socket => socket.Local)
                .Select(local => new IPEndPoint(local.Address.IsIPv4MappedToIPv6 ? local.Address.MapToIPv4() : local.Address, local.Port))];
        }
        catch (Exception e) when (e is LinuxException or NetlinkException)
        {
            return [];
        }
    }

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
            await using var connection = await ConnectAsync(network, Addresses(namespacePath, port), port, cancellationToken);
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

    /// <summary>The kernel is asked for the container's own addresses only after both loopback addresses have refused.</summary>
    private static IEnumerable<IPAddress> Addresses(string namespacePath, int port)
    {
        yield return IPAddress.Loopback;
        yield return IPAddress.IPv6Loopback;
        var own = ListenersIn(namespacePath).Where(socket => socket.Port == port && !IPAddress.IsLoopback(socket.Address));
        foreach (var socket in own.Take(MaxOwnAddresses))
        {
            yield return socket.Address;
        }
    }

    private static async Task<Stream> ConnectAsync(
        NetworkNamespace network, IEnumerable<IPAddress> addresses, int port, CancellationToken cancellationToken)
    {
        SocketException? first = null;
        foreach (var address in addresses)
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
