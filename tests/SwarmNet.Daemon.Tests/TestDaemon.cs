using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;

namespace SwarmNet.Daemon.Tests;

/// <summary>A daemon without the process around it, in folders of its own and in no swarm.</summary>
internal sealed class TestDaemon : IAsyncDisposable
{
    private static readonly ConcurrentQueue<Socket> s_reservations = new();

    private readonly string _folder;
    private readonly EngineService _service;

    private TestDaemon(string folder, EngineService service, DaemonOptions options)
    {
        (_folder, _service, Options) = (folder, service, options);
        Api = new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectAsync }) { BaseAddress = new Uri("http://engine") };
    }

    public DaemonOptions Options { get; }

    /// <summary>Its API at its own socket.</summary>
    public HttpClient Api { get; }

    public static async Task<TestDaemon> StartAsync(Func<DaemonOptions, DaemonOptions> configure)
    {
        var folder = Directory.CreateTempSubdirectory("swarmnet-daemon-").FullName;
        var options = configure(new DaemonOptions { DataRoot = Path.Combine(folder, "state"), ExecRoot = Path.Combine(folder, "run"), HasDockerSocket = false });
        var current = new CurrentOptions(new DaemonConfiguration(DaemonConfiguration.DefaultFile, new Dictionary<DaemonSetting, IReadOnlyList<string>>()), options);
        var daemon = new TestDaemon(folder, new EngineService(current, NullLoggerFactory.Instance, NullLogger<EngineService>.Instance), options);
        try
        {
            await daemon._service.StartAsync(CancellationToken.None);
            return daemon;
        }
        catch
        {
            await daemon.DisposeAsync();
            throw;
        }
    }

    /// <summary>An address of loopback on which nobody listens.</summary>
    public static IPEndPoint FreeEndPoint()
    {
        // While this socket is bound, the kernel gives the port to nobody who asks for a free one. A server can still listen on it,
        // because .NET binds TCP sockets with SO_REUSEADDR.
        var reservation = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        s_reservations.Enqueue(reservation);
        reservation.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return (IPEndPoint)reservation.LocalEndPoint!;
    }

    /// <summary>Runs a program to its end; its exit code, and what it wrote.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(string program, IEnumerable<string> arguments, params (string Name, string Value)[] environment)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        using var process = Process.Start(start)!;
        var error = process.StandardError.ReadToEndAsync();
        var output = await process.StandardOutput.ReadToEndAsync() + await error;
        await process.WaitForExitAsync();
        return (process.ExitCode, output.Trim());
    }

    public async ValueTask DisposeAsync()
    {
        Api.Dispose();
        await _service.StopAsync(CancellationToken.None);
        Directory.Delete(_folder, recursive: true);
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Options.Socket), cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
