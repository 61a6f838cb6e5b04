using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests.Robustness;

/// <summary>A TCP connection to a server that sends the line <c>CONTAINER HOST</c> and then echoes. It streams, or stays idle.</summary>
internal sealed class HeldConnection : IAsyncDisposable
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_connectTimeout = TimeSpan.FromSeconds(5);

    private readonly NetworkStream _stream;
    private readonly StreamReader _reader;
    private readonly CancellationTokenSource _abort = new();
    private readonly TaskCompletionSource _ending = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly bool _streams;
    private readonly Task<string?> _outcome;

    private HeldConnection(ConnectionPath path, bool streams, NetworkStream stream, StreamReader reader, string server, string serverHost)
    {
        (Path, _streams, _stream, _reader, Server, ServerHost) = (path, streams, stream, reader, server, serverHost);
        _outcome = RunAsync();
    }

    public ConnectionPath Path { get; }

    /// <summary>The host name of the container that answers.</summary>
    public string Server { get; }

    public string ServerHost { get; }

    /// <summary>Null when no server greets.</summary>
    public static async Task<HeldConnection?> TryOpenAsync(ConnectionPath path, bool streams)
    {
        using var network = NetworkNamespace.Open(path.Namespace);
        using var limit = new CancellationTokenSource(s_connectTimeout);
        var socket = network.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        try
        {
            await socket.ConnectAsync(IPEndPoint.Parse(path.Address), limit.Token);
            var stream = new NetworkStream(socket, ownsSocket: true);
            var reader = new StreamReader(stream);
            if ((await reader.ReadLineAsync(limit.Token))?.Split(' ') is [var server, var host])
            {
                return new HeldConnection(path, streams, stream, reader, server, host);
            }
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            // The caller tries again.
        }

        socket.Dispose();
        return null;
    }

    /// <summary>Exchanges one last line. Returns how the connection was lost, or null if it has lasted.</summary>
    public Task<string?> EndAsync()
    {
        _ending.TrySetResult();
        _abort.CancelAfter(TimeSpan.FromSeconds(LabHarness.PatienceSeconds));
        return _outcome;
    }

    public async ValueTask DisposeAsync()
    {
        await _abort.CancelAsync();
        await _outcome;

        // A reset leaves no closing socket behind, which would keep a task's namespace alive.
        _stream.Socket.Close(0);
        _reader.Dispose();
        await _stream.DisposeAsync();
        _abort.Dispose();
    }

    public override string ToString() =>
        $"the {(_streams ? "streaming" : "idle")} connection through {Path.Kind} at {Path.Host} to {Server} on {ServerHost}";

    private async Task<string?> RunAsync()
    {
        try
        {
            for (var (number, isLast) = (0, false); !isLast; number++)
            {
                await (_streams ? Task.Delay(s_period, _abort.Token) : _ending.Task.WaitAsync(_abort.Token));
                isLast = _ending.Task.IsCompleted;
                await _stream.WriteAsync(System.Text.Encoding.ASCII.GetBytes($"{number}\n"), _abort.Token);
                if (await _reader.ReadLineAsync(_abort.Token) is var echo && echo != $"{number}")
                {
                    return $"{this} got {echo ?? "the end of the stream"} for line {number} at {DateTime.UtcNow:HH:mm:ss.f}";
                }
            }

            return null;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            return $"{this} {(e is IOException ? $"failed at {DateTime.UtcNow:HH:mm:ss.f}: {e.InnerException?.Message}" : "hangs")}";
        }
    }
}
