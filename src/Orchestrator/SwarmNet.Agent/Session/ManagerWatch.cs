using System.Net;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>
/// Notices that the host of the session's manager has died. Such a connection only falls silent, which a heartbeat shows after up to
/// 10 s. Gossip suspects the host much sooner.
/// </summary>
internal sealed class ManagerWatch(AgentSessionOptions options, RemoteManagers managers)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether gossip suspects the manager's host.</summary>
    public bool IsSuspected(Peer manager) =>
        IPEndPoint.TryParse(manager.Addr, out var address) && options.LostHosts?.Invoke().Contains(address.Address) == true;

    /// <summary>Returns once the manager is suspected and fails to answer, while another manager is not suspected.</summary>
    /// <param name="manager">The session's manager.</param>
    /// <param name="answers">Asks it. Called once per suspicion, so a blocked gossip port costs nothing.</param>
    /// <param name="cancellationToken">Ends the watch.</param>
    public async Task UntilLostAsync(Peer manager, Func<CancellationToken, Task<bool>> answers, CancellationToken cancellationToken)
    {
        var wasSuspected = false;
        Task? changed = null;
        while (true)
        {
            await (changed?.WaitAsync(cancellationToken)
                ?? Task.Delay(options.LostHosts is null ? Timeout.InfiniteTimeSpan : s_period, options.Time, cancellationToken));
            changed = options.LostHostsChanged?.Invoke();
            var isSuspected = IsSuspected(manager) && !managers.All.All(IsSuspected);
            if (isSuspected && !wasSuspected && !await answers(cancellationToken))
            {
                return;
            }

            wasSuspected = isSuspected;
        }
    }
}
