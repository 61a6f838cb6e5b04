using System.Globalization;
using System.Net.Sockets;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Systemd;

namespace SwarmNet.Daemon;

/// <summary>Tells systemd that the API still answers (sd_watchdog_enabled(3)); when it does not any more, systemd starts the daemon anew. Containers go on meanwhile.</summary>
internal sealed class WatchdogService(CurrentOptions current, ISystemdNotifier systemd) : BackgroundService
{
    private static readonly ServiceState _alive = new("WATCHDOG=1");

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (!long.TryParse(Environment.GetEnvironmentVariable("WATCHDOG_USEC"), NumberStyles.None, CultureInfo.InvariantCulture, out var microseconds) || microseconds == 0)
        {
            return;
        }

        // Twice as often as must be.
        using var timer = new PeriodicTimer(TimeSpan.FromMicroseconds(microseconds / 2.0));
        using var client = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancellationToken) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(current.AtStart.Socket), cancellationToken);
                    return new NetworkStream(socket, ownsSocket: true);
                }
                catch
                {
                    socket.Dispose();
                    throw;
                }
            },
        });
        do
        {
            try
            {
                using var answer = await client.GetAsync(new Uri("http://localhost/_ping"), stoppingToken);
                systemd.Notify(_alive);
            }
            catch (HttpRequestException)
            {
                // Once is no reason; systemd counts the time.
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
