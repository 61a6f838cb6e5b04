using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>An engine that runs under <c>restartable.sh</c>: its API, and its host's files.</summary>
internal sealed class EngineSocket(StockEngine host, string product) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        ConnectCallback = async (_, _) => await ConnectAsync($"{host.Folder}/run/docker.sock"),
    });

    public string Product => product;

    public string HostName => host.Name;

    /// <summary>The root folder of the engine's host.</summary>
    public string Root { get; } = $"/proc/{File.ReadAllText(Path.Combine(host.Folder, "init.pid")).Trim()}/root";

    /// <summary>The start of each path, such as <c>/v1.47</c>.</summary>
    public string Prefix { get; set; } = "";

    public static async Task<NetworkStream> ConnectAsync(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path));
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Polls until the condition holds; false if it does not within the time.</summary>
    public static async Task<bool> UntilAsync(Func<Task<bool>> condition, TimeSpan timeout)
    {
        const int FirstPauseMs = 15;
        var start = TimeProvider.System.GetTimestamp();
        for (var pauseMs = FirstPauseMs; !await condition(); pauseMs = Math.Min(2 * pauseMs, 400))
        {
            // On a busy machine the first attempt alone can take that long.
            if (pauseMs > FirstPauseMs && TimeProvider.System.GetElapsedTime(start) > timeout)
            {
                return false;
            }

            await Task.Delay(pauseMs);
        }

        return true;
    }

    /// <summary>Sends a request whose body is JSON text, or the bytes of a tar archive.</summary>
    public async Task<Answer> SendAsync(string method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), $"http://localhost{Prefix}{path}");
        request.Content = body switch
        {
            null => null,
            byte[] archive => new ByteArrayContent(archive),
            _ => new StringContent(body.ToString()!, Encoding.UTF8, "application/json"),
        };
        try
        {
            using var response = await _http.SendAsync(request);
            return new Answer((int)response.StatusCode, await response.Content.ReadAsByteArrayAsync());
        }
        catch (HttpRequestException e) when (e.HttpRequestError == HttpRequestError.ResponseEnded)
        {
            return Answer.None;
        }
        catch (TaskCanceledException e)
        {
            throw new TimeoutException($"{product} has not answered {method} {path}", e);
        }
    }

    public Task<Answer> GetAsync(string path) => SendAsync("GET", path);

    /// <summary>Starts a request that takes over its connection. The response is still to be read.</summary>
    public async Task<NetworkStream> UpgradeAsync(string path)
    {
        var stream = await ConnectAsync($"{host.Folder}/run/docker.sock");
        var head = $"POST {Prefix}{path} HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Length: 0\r\n\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(head));
        return stream;
    }

    /// <summary>Sends a command to a container's <c>witness.c</c>. Returns its whole report, or null if it gave none.</summary>
    public async Task<string?> AskWitnessAsync(JsonElement container, string command = "report")
    {
        var name = container.GetProperty("Config").GetProperty("Labels").GetProperty("witness");
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            using var stream = await ConnectAsync($"{Root}/proc/{container.GetProperty("State").GetProperty("Pid")}/root/dev/shm/{name}");
            await stream.WriteAsync(Encoding.ASCII.GetBytes(command));
            using var reader = new StreamReader(stream);
            return await reader.ReadToEndAsync(timeout.Token) is var report && report.EndsWith("end=yes\n", StringComparison.Ordinal)
                ? report : null;
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    public async Task RestartDaemonAsync()
    {
        var output = await host.OnHostAsync(
            """
            old=$(cat /run/daemon.pid); kill "$old"
            while [ "$(cat /run/daemon.pid)" = "$old" ]; do sleep 0.1; done
            until curl -sf --unix-socket /run/docker.sock http://localhost/info >/dev/null; do sleep 0.2; done; echo restarted
            """,
            CancellationToken.None);
        Assert.That(output, Is.EqualTo("restarted"));
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await host.DisposeAsync();
    }
}
