using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json.Nodes;

namespace SwarmNet.Perf.Scale;

/// <summary>One manager, ours or Docker's: its Engine API, and the process that serves it.</summary>
internal sealed class ManagerApi : IDisposable
{
    private const int SolSocket = 1;
    private const int SoPeerCred = 17;

    private readonly HttpClient _http;
    private readonly UnixDomainSocketEndPoint _endPoint;
    private readonly Dictionary<int, double> _secondsByPid = [];

    public ManagerApi(string socketPath)
    {
        _endPoint = new UnixDomainSocketEndPoint(socketPath);
        var handler = new SocketsHttpHandler
        {
            ConnectCallback = (_, _) => ValueTask.FromResult<Stream>(new NetworkStream(Connect(), ownsSocket: true)),
        };
        _http = new HttpClient(handler) { BaseAddress = new Uri("http://engine/v1.41/"), Timeout = TimeSpan.FromMinutes(5) };
    }

    /// <summary>The processor time so far, with that of earlier daemons as it was read last, and the resident memory now.</summary>
    public (double Seconds, long Bytes) Usage()
    {
        var bytes = 0L;
        try
        {
            using var socket = Connect();
            Span<byte> credentials = stackalloc byte[12];
            socket.GetRawSocketOption(SolSocket, SoPeerCred, credentials);
            using var process = Process.GetProcessById(MemoryMarshal.Read<int>(credentials));
            (_secondsByPid[process.Id], bytes) = (ProcessorSeconds(process.Id), process.WorkingSet64);
        }
        catch (SocketException)
        {
            // It was killed.
        }

        return (_secondsByPid.Values.Sum(), bytes);
    }

    public async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await SendAsync(HttpMethod.Get, path))!;

    public async Task<byte[]> SendAsync(HttpMethod method, string path, string? json = null)
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = json is null ? null : new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await _http.SendAsync(request);
        var body = await response.Content.ReadAsByteArrayAsync();
        return response.IsSuccessStatusCode ? body
            : throw new HttpRequestException($"{method} {path}: {Encoding.UTF8.GetString(body)}", null, response.StatusCode);
    }

    /// <summary>Tells of each node that is declared Down, also after a restart of the daemon.</summary>
    public async Task WatchDownAsync(Action down, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                using var events = new StreamReader(await _http.GetStreamAsync("""events?filters={"type":["node"]}""", cancellationToken));
                while (await events.ReadLineAsync(cancellationToken) is { } line)
                {
                    if (JsonNode.Parse(line)?["Actor"] is { } actor && (string?)actor["Attributes"]?["state.new"] == "down")
                    {
                        down();
                    }
                }
            }
            catch (Exception e) when (e is IOException or HttpRequestException or OperationCanceledException)
            {
                await Task.Delay(200, CancellationToken.None);
            }
        }
    }

    public void Dispose() => _http.Dispose();

    /// <summary>The process's own clock counts nanoseconds. The hundredths in /proc are too coarse for the short steps.</summary>
    public static unsafe double ProcessorSeconds(int pid)
    {
        Tmds.Linux.timespec time;
        return Linux.LibCExtras.clock_gettime((~pid << 3) | 2, &time) == 0
            ? (long)time.tv_sec + ((long)time.tv_nsec / 1e9)
            : throw new InvalidOperationException($"Process {pid} has ended.");
    }

    private Socket Connect()
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            socket.Connect(_endPoint);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
