using System.Net;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Network;

/// <summary>Runs the path watch of each overlay network, puts its verdicts in force, and reports them.</summary>
internal sealed class NodePaths : IAsyncDisposable
{
    private const string Source = NetworkProblems.Prefix + "paths";

    private static readonly TimeSpan s_idleInterval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly OverlayNetworks _overlays;
    private readonly NodeProblems _problems;
    private readonly Task _loop;

    public NodePaths(NetworkGate gate, OverlayNetworks overlays, NodeProblems problems)
    {
        (_overlays, _problems) = (overlays, problems);
        _loop = RunAsync(gate, _stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        if (!_stop.IsCancellationRequested)
        {
            await _stop.CancelAsync().ConfigureAwait(false);
            await _loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _stop.Dispose();
        }
    }

    private static IEnumerable<CutOffTask> FindCutOff(OverlayState network) => network.Paths.Unreachable.Count == 0 ? [] :
        from peer in network.Records.Peers
        where network.Paths.Unreachable.Contains(peer.TunnelEnd)
        join endpoint in network.Records.Endpoints on peer.Address equals endpoint.Address
        where endpoint.ServiceId.Length > 0
        select new CutOffTask(peer.TunnelEnd, endpoint, network.Parameters.IsEncrypted);

    private static NodeProblem ProblemOf(IGrouping<IPAddress, CutOffTask> tasks)
    {
        var isOnlyEncrypted = tasks.All(task => task.IsEncrypted);
        var packets = isOnlyEncrypted ? "ESP (IP protocol 50) and the data path's UDP port" : "the data path's UDP port";
        return new NodeProblem
        {
            Kind = isOnlyEncrypted ? NodeProblem.Types.Area.Firewall : NodeProblem.Types.Area.Network,
            Subject = $"the path to {tasks.Key}",
            Text = "overlay traffic gets no answer, so new connections avoid the tasks there, up to half of a service's",
            Remedy = $"repair the link between the two hosts, and let {packets} pass both ways; `swarm doctor` tests each direction",
            ServiceIds = { tasks.Select(task => task.Endpoint.ServiceId).Distinct().Order(StringComparer.Ordinal) },
            PeerTaskId = tasks.Select(task => task.Endpoint.Name.Split('.')[^1]).Min(StringComparer.Ordinal),
        };
    }

    /// <summary>Probes take real time, so this loop follows the system's clock.</summary>
    private async Task RunAsync(NetworkGate gate, CancellationToken cancellationToken)
    {
        for (var interval = s_idleInterval; ;)
        {
            var delay = interval < s_idleInterval ? interval : Polling.Delay(interval, TimeProvider.System);
            await Task.Delay(delay, cancellationToken).ConfigureAwait(false);
            using (await gate.EnterAsync(cancellationToken).ConfigureAwait(false))
            {
                var failures = _overlays.All.ToList().ConvertAll(Check).OfType<NodeProblem>().Take(1);
                _problems.Set(Source, _overlays.All.SelectMany(FindCutOff).GroupBy(task => task.Host).Select(ProblemOf).Concat(failures));
                interval = _overlays.All.Min(network => (TimeSpan?)network.Paths.Interval) ?? s_idleInterval;
            }
        }
    }

    private NodeProblem? Check(OverlayState network)
    {
        try
        {
            if (network.Paths.Check())
            {
                _overlays.Rebuild(network.Parameters.Id);
            }

            return null;
        }
        catch (Exception e) when (e is NetlinkException or LinuxException or Overlay.OverlayException)
        {
            return new NodeProblem
            {
                Subject = "the probes of paths",
                Text = $"they cannot be sent, so new connections do not avoid unreachable nodes: {e.Message}",
                Remedy = "this is tried again by itself; without CONFIG_NF_TABLES_NETDEV, set overlay-path-probes to false in daemon.json",
                IsWarning = true,
            };
        }
    }

    private sealed record CutOffTask(IPAddress Host, NetworkEndpoint Endpoint, bool IsEncrypted);
}
