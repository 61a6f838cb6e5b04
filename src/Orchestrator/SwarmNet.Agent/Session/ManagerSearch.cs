using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>
/// Looks for managers that have changed their address, while the node has no session. An address becomes a known manager only after it
/// has shown a manager's certificate, so a wrong guess never delays a session with one of the others.
/// </summary>
/// <param name="options">Name the addresses to try.</param>
/// <param name="managers">Gets what is found.</param>
/// <param name="isConnected">Whether the node has a session.</param>
/// <param name="found">Called when a manager has been added.</param>
/// <param name="logger">Where it logs.</param>
internal sealed partial class ManagerSearch(
    AgentSessionOptions options, RemoteManagers managers, Func<bool> isConnected, Action found, ILogger logger)
{
    private const int MaxCandidates = 32;

    private static readonly TimeSpan s_firstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (options.NewHosts is null && options.JoinAddresses.Count == 0)
        {
            return;
        }

        try
        {
            for (var pause = s_firstPause; ; pause = isConnected() ? s_firstPause : pause < s_maxPause ? pause + s_firstPause : pause)
            {
                await Task.Delay(pause == s_firstPause ? Polling.Delay(pause, options.Time) : pause, options.Time, cancellationToken);

                // A session that has only just ended is no reason yet.
                if (pause > s_firstPause && !isConnected())
                {
                    await Task.WhenAll(Candidates().Select(address => TryAsync(address, cancellationToken)));
                }
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
        }
    }

    private IEnumerable<string> Candidates()
    {
        var known = managers.All.Select(peer => peer.Addr).ToList();
        var ports = known.Select(address => IPEndPoint.TryParse(address, out var manager) ? manager.Port : 0).Where(port => port > 0);
        var hosts = (options.NewHosts?.Invoke() ?? []).SelectMany(host => ports.Select(port => new IPEndPoint(host, port).ToString()));
        return options.JoinAddresses.Concat(hosts).Except(known).Take(MaxCandidates);
    }

    private async Task TryAsync(string address, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(s_timeout, options.Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            var own = options.Security.Certificate;
            await using var connection = await SwarmTls.ConnectAsync(address, SwarmRoles.Manager, own.Root, own, ending.Token);
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException or OperationCanceledException
            or FormatException or ArgumentException)
        {
            return;
        }

        if (!isConnected())
        {
            managers.Observe(new Peer { Addr = address }, RemoteManagers.Observation);
            ManagerFound(logger, address);
            found();
        }
    }

    [LoggerMessage(4230, LogLevel.Information, "Found a manager at {Address}.")]
    private static partial void ManagerFound(ILogger logger, string address);
}
