using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Cluster.Tests;

/// <summary>Ten requests a second without retries, in turn to the hosts that a load balancer has in rotation.</summary>
internal sealed class MigrationLoad : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string?> _answers = [];
    private readonly NetworkNamespace _client;
    private readonly string _path;
    private readonly Task _running;
    private volatile string[] _hosts;

    public MigrationLoad(NetworkNamespace client, string path, string[] hosts)
    {
        (_client, _path, _hosts) = (client, path, hosts);
        _running = RunAsync();
    }

    /// <summary>The bodies so far, with null for each request that failed.</summary>
    public IReadOnlyList<string?> Answers => [.. _answers];

    public void TakeOut(string host) => _hosts = [.. _hosts.Where(other => other != host)];

    public void PutBack(string host) => _hosts = [.. _hosts, host];

    /// <summary>The body of one response, or null after an error or five seconds.</summary>
    public async Task<string?> AskAsync(string host)
    {
        using var socket = _client.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(5));
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(host), 8080, timeout.Token);
            await socket.SendAsync(Encoding.ASCII.GetBytes($"GET {_path} HTTP/1.0\r\n\r\n"), timeout.Token);
            using var reader = new StreamReader(new NetworkStream(socket));
            return (await reader.ReadToEndAsync(timeout.Token)).Split("\r\n\r\n", 2) is [var head, { Length: > 0 } body]
                && head.Contains(" 200 ", StringComparison.Ordinal) ? body : null;
        }
        catch (Exception e) when (e is SocketException or IOException or OperationCanceledException)
        {
            return null;
        }
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        List<Task> requests = [];
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        while (await timer.WaitForNextTickAsync() && !_stop.IsCancellationRequested)
        {
            var hosts = _hosts;
            requests.Add(RecordAsync(hosts[requests.Count % hosts.Length]));
        }

        await Task.WhenAll(requests);

        async Task RecordAsync(string host) => _answers.Enqueue(await AskAsync(host));
    }
}
