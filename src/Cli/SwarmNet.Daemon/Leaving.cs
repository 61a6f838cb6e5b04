using Microsoft.Extensions.Logging;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Swarm;

namespace SwarmNet.Daemon;

/// <summary>Leaving the swarm: all that runs here for it ends, and nothing of it is left on disk.</summary>
internal sealed partial class Leaving(NodePlace place)
{
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(60);

    private readonly ILogger _logger = place.Loggers.CreateLogger<Leaving>();

    public async Task LeaveAsync(bool force, SwarmNodeStatus status, CancellationToken cancellationToken)
    {
        var manager = place.Manager.Current;
        if (!force && LeaveProtection.Refusal(status.State, manager is not null, manager?.Store.View, status.NodeId, manager?.HasLeader == true) is { } refusal)
        {
            throw new ApiException(503, refusal);
        }

        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(_patience);
        try
        {
            await place.WithdrawAsync(patience.Token);
        }
        catch (Exception e) when (e is not OperationCanceledException && place.Member is null)
        {
            // What keeps the membership from being taken up must not keep the node from leaving.
            LogNotWithdrawn(e);
        }

        await place.ForgetAsync();
    }

    [LoggerMessage(5018, LogLevel.Error, "What this node ran for the swarm that it leaves could not all be ended: look for containers and links that are left")]
    private partial void LogNotWithdrawn(Exception error);
}
