using System.Diagnostics.CodeAnalysis;

namespace SwarmNet.Features.Volumes.Standbys;

/// <summary>Keeps a snapshot unchanged while a backup reads it. Any thread may end it.</summary>
/// <param name="announce">Tells the backup that the snapshot is taken.</param>
[SuppressMessage("Design", "CA1001", Justification = "The source has no timer or wait handle, and exports may outlast the hold.")]
internal sealed class SnapshotHold(Func<VolumeSnapshot, Task> announce)
{
    private readonly CancellationTokenSource _ended = new();

    private ITimer? _expiry;

    /// <summary>The clock of a hold that ends unless it is renewed; null for a client that does not renew.</summary>
    public TimeProvider? LeaseTime { get; init; }

    /// <summary>Cancelled before the snapshot changes or goes.</summary>
    public CancellationToken Ended => _ended.Token;

    public string? Reason { get; private set; }

    public void Renew() => _expiry?.Change(StackBackups.HoldRequest.Lease, Timeout.InfiniteTimeSpan);

    public void End(string reason)
    {
        Reason ??= reason;
        _ = _ended.CancelAsync();
    }

    /// <summary>Returns when the hold has ended.</summary>
    public async Task KeepAsync(VolumeSnapshot snapshot)
    {
        using var expiry = _expiry = LeaseTime?.CreateTimer(
            _ => End("the backup has fallen silent"), state: null, StackBackups.HoldRequest.Lease, Timeout.InfiniteTimeSpan);
        try
        {
            await announce(snapshot);
            await Task.Delay(Timeout.Infinite, Ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            End("the backup has ended");
        }
    }
}
