using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace SwarmNet.Raft;

/// <summary>Runs a job for each term in which a node leads. The term is the fencing number, and runs on one node never overlap.</summary>
internal sealed partial class LeaderJob(RaftNode node, RaftOptions options, Func<ulong, CancellationToken, Task> job)
{
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);

    /// <summary>0 while the node does not lead.</summary>
    private ulong LedTerm => node.Status is { Role: RaftRole.Leader } status ? status.Term : 0;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenRegistration stopping = cancellationToken.Register(() => Wake());
        _ = node.Completion.ContinueWith(_ => Wake(), TaskScheduler.Default);
        node.StatusChanged += Wake;
        try
        {
            while (!HasEnded(cancellationToken))
            {
                await RunTermAsync(LedTerm, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            node.StatusChanged -= Wake;
        }

        if (node.Completion.IsCompleted)
        {
            await node.Completion.ConfigureAwait(false);
        }
    }

    [LoggerMessage(LogLevel.Warning, "The leader's job of term {Term} has failed, and is repeated if this member still leads: {Reason}")]
    private static partial void LogRepeated(ILogger logger, ulong term, string reason);

    [LoggerMessage(LogLevel.Warning, "The leader's job of term {Term} ignores its cancellation. No other run starts here until it ends.")]
    private static partial void LogOverdue(ILogger logger, ulong term);

    private static bool MayPass(Exception error) =>
        error is RaftUnavailableException or RaftProposalLostException or RaftBusyException or RaftDiskFullException;

    private void Wake(RaftStatus? status = null) => _changes.Writer.TryWrite(true);

    private bool HasEnded(CancellationToken cancellationToken) => cancellationToken.IsCancellationRequested || node.Completion.IsCompleted;

    /// <summary>Returns when the leadership has changed, and the job has ended.</summary>
    private async Task RunTermAsync(ulong term, CancellationToken cancellationToken)
    {
        using CancellationTokenSource ending = new();
        Task running = term == 0 ? Task.CompletedTask : Task.Run(() => RepeatAsync(term, ending.Token), CancellationToken.None);
        _ = running.ContinueWith(_ => Wake(), TaskScheduler.Default);
        while (LedTerm == term && !HasEnded(cancellationToken) && !running.IsFaulted)
        {
            await _changes.Reader.ReadAsync(CancellationToken.None).ConfigureAwait(false);
        }

        using ITimer overdue = options.TimeProvider.CreateTimer(
            _ => LogOverdue(options.Logger ?? NullLogger.Instance, term), null, TimeSpan.FromSeconds(10), TimeSpan.FromMinutes(1));
        await Task.WhenAll(ending.CancelAsync(), running).ConfigureAwait(false);
    }

    private async Task RepeatAsync(ulong term, CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            try
            {
                // The job sees all that earlier leaders have acknowledged.
                await node.ReadIndexAsync(ending).ConfigureAwait(false);
                await (LedTerm == term ? job(term, ending) : Task.CompletedTask).ConfigureAwait(false);
                return;
            }
            catch (OperationCanceledException) when (ending.IsCancellationRequested)
            {
                return;
            }
            catch (OperationCanceledException error)
            {
                // A timeout of HttpClient looks like this, and must not pass for the job's regular end.
                throw new InvalidOperationException($"The leader's job has failed: {error.Message}", error);
            }
            catch (Exception error) when (MayPass(error))
            {
                LogRepeated(options.Logger ?? NullLogger.Instance, term, error.Message);
            }

            await Task.Delay(options.TickInterval * options.ElectionTicks, options.TimeProvider, ending)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
