using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using SwarmNet.Features.Diagnostics.Doctor;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>
/// Pings the plan's few peers through the VXLAN tunnel. It needs no manager, and costs the same in a swarm of any size. One call at a time.
/// </summary>
internal sealed partial class TunnelWatch(NodeProbes probes, ILogger logger)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(800);

    private volatile bool _hasFailed;

    /// <summary>The number of rounds in a row that no peer has answered.</summary>
    public int Misses { get; private set; }

    /// <summary>Where this node answers pings; empty if it cannot.</summary>
    public string Address => _hasFailed ? "" : probes.AdvertisedTunnelAddress.ToString();

    public async Task PingAsync(FloatingPlan? plan)
    {
        if (plan is not { TunnelPeers.Count: > 0 })
        {
            Misses = 0;
            return;
        }

        try
        {
            var answers = await probes.PingTunnelsAsync(plan.TunnelPeers.Select(IPAddress.Parse), (ushort)plan.TunnelPort, s_timeout);
            Misses = answers.Contains(true) ? 0 : Misses + 1;
            _hasFailed = false;
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            // That says nothing about the overlay. The doctor uses the same device, and reports the cause.
            if (!_hasFailed)
            {
                LogFailed(logger, e.Message);
            }

            Misses = 0;
            _hasFailed = true;
        }
    }

    [LoggerMessage(5291, LogLevel.Warning, "This node cannot check its tunnel for the floating addresses: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);
}
