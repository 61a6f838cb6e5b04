using System.Collections.Concurrent;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using SwarmNet.Ca;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Session;

/// <summary>Answers log subscriptions for one session: one PublishLogs stream each, ended by the last line or by the reader.</summary>
internal sealed partial class LogPublisher(
    LogBroker.LogBrokerClient broker, string nodeId, ILogSource? source, TimeProvider time, ILogger logger)
{
    // With its last line, a message stays below the size of a large object.
    private const int BatchBytes = 60 << 10;

    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<string, (CancellationTokenSource Cancel, Task Publishing)> _open = new(StringComparer.Ordinal);

    /// <summary>Listens until the session ends. A manager without a log broker leaves the session alone.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var listening = broker.ListenSubscriptions(new ListenSubscriptionsRequest(), cancellationToken: cancellationToken);
            await foreach (var message in listening.ResponseStream.ReadAllAsync(cancellationToken))
            {
                if (message.Close)
                {
                    await CloseAsync(message.Id);
                }
                else if (!_open.ContainsKey(message.Id))
                {
                    var cancel = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                    _open[message.Id] = (cancel, PublishAsync(message, cancel.Token));
                }
            }
        }
        catch (RpcException refused) when (refused.StatusCode == StatusCode.Unimplemented)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
        }
        finally
        {
            await Task.WhenAll(_open.Keys.Select(CloseAsync));
        }
    }

    private async Task CloseAsync(string id)
    {
        if (_open.TryRemove(id, out var subscription))
        {
            await subscription.Cancel.CancelAsync();
            await subscription.Publishing;
            subscription.Cancel.Dispose();
        }
    }

    private async Task PublishAsync(SubscriptionMessage subscription, CancellationToken cancellationToken)
    {
        // Reading may block on disks; the listening loop must not.
        await Task.Yield();
        try
        {
            using var call = broker.PublishLogs(cancellationToken: cancellationToken);
            if (source is not null)
            {
                var lines = source.ReadAsync(subscription.Selector, subscription.Options, cancellationToken);
                await SendAsync(lines, call.RequestStream, subscription.Id, cancellationToken);
            }

            await call.RequestStream.WriteAsync(new PublishLogsMessage { SubscriptionId = subscription.Id, Close = true }, cancellationToken);
            await call.RequestStream.CompleteAsync();
            await call;
        }
        catch (Exception gone) when (cancellationToken.IsCancellationRequested || gone is RpcException { StatusCode: StatusCode.NotFound })
        {
            // The reader left, or the session ended.
        }
        catch (Exception failure)
        {
            if (failure is not (OperationCanceledException or RpcException { StatusCode: StatusCode.Cancelled }))
            {
                LogsNotPublished(logger, subscription.Id, failure.Reason());
            }

            await ReportFailureAsync(subscription.Id, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The lines that are at hand share a message, and none waits for a later one.</summary>
    private async Task SendAsync(
        IAsyncEnumerable<LogMessage> source, IClientStreamWriter<PublishLogsMessage> stream, string id, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var lines = source.GetAsyncEnumerator(ending.Token);
        var hasNext = lines.MoveNextAsync().AsTask();
        try
        {
            while (await hasNext)
            {
                var (batch, bytes) = (new PublishLogsMessage { SubscriptionId = id }, 0);
                do
                {
                    lines.Current.Context.NodeId = nodeId;
                    batch.Messages.Add(lines.Current);
                    bytes += lines.Current.CalculateSize();
                    hasNext = lines.MoveNextAsync().AsTask();
                }
                while (bytes < BatchBytes && hasNext.IsCompletedSuccessfully && await hasNext);

                await stream.WriteAsync(batch, cancellationToken);
            }
        }
        finally
        {
            // A source cannot be disposed while it is being asked.
            await ending.CancelAsync();
            await ((Task)hasNext).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>
    /// The broker warns the reader of a stream that ends without its last message. If not even the first message arrived, the reader
    /// would wait forever, so this sends such a stream.
    /// </summary>
    private async Task ReportFailureAsync(string id, CancellationToken cancellationToken)
    {
        while (true)
        {
            // A broker that knows of the failure, or whose reader has left, usually closes the subscription during this delay.
            await Task.Delay(s_retryDelay, time, cancellationToken);
            try
            {
                using var call = broker.PublishLogs(cancellationToken: cancellationToken);
                await call.RequestStream.WriteAsync(new PublishLogsMessage { SubscriptionId = id }, cancellationToken);
                await call.RequestStream.CompleteAsync();
                await call;
                return;
            }
            catch (RpcException failure) when (failure.StatusCode != StatusCode.NotFound)
            {
                // The attempts end with the subscription or the session.
            }
        }
    }

    [LoggerMessage(4202, LogLevel.Warning, "The logs for subscription {SubscriptionId} could not be published: {Reason}")]
    private static partial void LogsNotPublished(ILogger logger, string subscriptionId, string reason);
}
