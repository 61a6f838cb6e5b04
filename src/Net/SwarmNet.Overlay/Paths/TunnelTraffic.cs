using System.Net;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Paths;

/// <summary>
/// Finds the hosts that a subnet's endpoints send to, from the times that its bridge keeps anyway. The fast path leaves a frame to the
/// bridge for each lease. Probes and their answers do not count, or two hosts would keep each other busy.
/// </summary>
internal sealed class TunnelTraffic
{
    // Listing the bridge's entries is the main cost, so a large network is listed less often.
    private const double EntriesPerSecond = 200;

    // The kernel's times are rounded to its ticks.
    private static readonly TimeSpan s_margin = TimeSpan.FromMilliseconds(20);

    private HashSet<IPAddress> _hosts = [];
    private ulong? _sentPackets;
    private TimeSpan? _listedAt;

    public IReadOnlySet<IPAddress> FindHosts(Rtnetlink links, LinkEntry tunnel, PeerClaims peers, TimeSpan now)
    {
        TimeSpan age = (now - _listedAt) ?? PathWatch.Period;
        if (tunnel.Statistics.SentPackets == _sentPackets)
        {
            _hosts.Clear();
        }
        else if (_listedAt is null || age.TotalSeconds * EntriesPerSecond >= peers.Count)
        {
            _hosts = [.. links.GetRecentDestinations(tunnel.Index, age + s_margin).Select(peers.HostOf).OfType<IPAddress>()];
            (_sentPackets, _listedAt) = (tunnel.Statistics.SentPackets, now);
        }

        return _hosts;
    }
}
