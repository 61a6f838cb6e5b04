using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.Agent.Session;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor;

/// <summary>The output of the tasks that are containers of an engine.</summary>
public sealed class TaskLogs(IOwnedContainers engine) : ILogSource
{
    /// <inheritdoc />
    public async IAsyncEnumerable<LogMessage> ReadAsync(
        LogSelector selector, LogSubscriptionOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var lines = Channel.CreateBounded<LogMessage>(256);
        var reading = Task.Run(() => ReadAllAsync(selector, options, lines.Writer, ending.Token), CancellationToken.None);
        try
        {
            await foreach (var line in lines.Reader.ReadAllAsync(cancellationToken))
            {
                yield return line;
            }
        }
        finally
        {
            await ending.CancelAsync();
            await reading;
        }
    }

    private static bool Matches(LogSelector selector, LogContext task) =>
        task.TaskId.Length > 0 && (selector.TaskIds.Contains(task.TaskId) || selector.ServiceIds.Contains(task.ServiceId) || selector.NodeIds.Contains(task.NodeId));

    private static LogContext ContextOf(ContainerRecord container) => new()
    {
        TaskId = container.Config.Owner,
        ServiceId = container.Labels.GetValueOrDefault(TaskContainer.ServiceLabel, ""),
        NodeId = container.Labels.GetValueOrDefault(TaskContainer.NodeLabel, ""),
    };

    private async Task ReadAllAsync(LogSelector selector, LogSubscriptionOptions options, ChannelWriter<LogMessage> lines, CancellationToken cancellationToken)
    {
        var readers = new Dictionary<string, Task>(StringComparer.Ordinal);
        try
        {
            while (true)
            {
                var changed = engine.Changed;
                foreach (var container in engine.List().Where(c => !readers.ContainsKey(c.Id) && Matches(selector, ContextOf(c))))
                {
                    readers[container.Id] = Task.Run(() => ReadOneAsync(container, options, lines, cancellationToken), CancellationToken.None);
                }

                if (!options.Follow)
                {
                    break;
                }

                await changed.WaitAsync(cancellationToken);
            }

            await Task.WhenAll(readers.Values);
            lines.TryComplete();
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(readers.Values.Select(r => r.ContinueWith(static _ => { }, TaskScheduler.Default)));
            lines.TryComplete();
        }
        catch (Exception e)
        {
            lines.TryComplete(e);
        }
    }

    private async Task ReadOneAsync(ContainerRecord container, LogSubscriptionOptions options, ChannelWriter<LogMessage> lines, CancellationToken cancellationToken)
    {
        var query = new ContainerLogQuery
        {
            Output = options.Streams.Count == 0 || options.Streams.Contains(LogStream.Stdout),
            Error = options.Streams.Count == 0 || options.Streams.Contains(LogStream.Stderr),
            Follow = options.Follow,
            Since = options.Since?.ToDateTimeOffset(),
            Tail = options.Tail < 0 ? (int)Math.Min(int.MaxValue, -(options.Tail + 1)) : null,
        };
        var context = ContextOf(container);
        List<LogAttr> attributes = [.. container.LogAttributes.Select(a => new LogAttr { Key = a.Key, Value = a.Value })];
        await foreach (var entry in engine.ReadLogAsync(container.Id, query, cancellationToken))
        {
            await lines.WriteAsync(
                new LogMessage
                {
                    Context = context,
                    Attrs = { attributes },
                    Timestamp = Timestamp.FromDateTimeOffset(entry.Time),
                    Stream = entry.IsError ? LogStream.Stderr : LogStream.Stdout,
                    Data = ByteString.CopyFrom(entry.Line.Span),
                },
                cancellationToken);
        }
    }
}
