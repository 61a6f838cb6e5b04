using System.Runtime.CompilerServices;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Logs;

/// <summary>Reads a service's logs so that each replica's ended tasks come before their successors, on whichever nodes they ran.</summary>
internal static class ReplicaHistory
{
    public static async IAsyncEnumerable<LogMessage> ReadAsync(
        ILogSource source, string serviceId, List<SwarmTask> tasks, LogSubscriptionOptions options,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        HashSet<string> read = [];
        List<ControlException> gaps = [];
        foreach (var (selector, asked) in Passes(serviceId, tasks, options))
        {
            await using var lines = source.SubscribeAsync(selector, asked, cancellationToken).GetAsyncEnumerator(cancellationToken);
            while (await TryMoveAsync(lines, gaps))
            {
                if (!read.Contains(lines.Current.Context?.TaskId ?? ""))
                {
                    yield return lines.Current;
                }
            }

            read.UnionWith(selector.TaskIds);
        }

        if (gaps.Count > 0)
        {
            throw new ControlException(gaps[0].Code, string.Join('\n', gaps.Select(gap => gap.Message).Distinct()));
        }
    }

    /// <summary>One pass for each generation of ended tasks, the oldest first, and a last one for the rest.</summary>
    private static IEnumerable<(LogSelector, LogSubscriptionOptions)> Passes(
        string serviceId, List<SwarmTask> tasks, LogSubscriptionOptions options)
    {
        // A tail of -1 asks for no old lines.
        var replicas = options.Tail == -1 ? [] : tasks.GroupBy(task => (task.Slot, task.Slot == 0 ? task.NodeId : ""));
        var ended = replicas.SelectMany(replica => replica.OrderByDescending(task => task.Meta?.CreatedAt).Index().Skip(1))
            .Where(one => one.Item.Status?.State > TaskState.Running).ToList();
        foreach (var generation in ended.GroupBy(one => one.Index, one => one.Item.Id).OrderByDescending(one => one.Key))
        {
            yield return (new() { TaskIds = { generation } }, new(options) { Follow = false });
        }

        // Only the service's selector finds the tasks that are still to come.
        var rest = tasks.Select(task => task.Id).Except(ended.Select(one => one.Item.Id));
        yield return (options.Follow || ended.Count == 0 ? new() { ServiceIds = { serviceId } } : new() { TaskIds = { rest } }, options);
    }

    /// <summary>A node that is missing in one pass does not end the others.</summary>
    private static async ValueTask<bool> TryMoveAsync(IAsyncEnumerator<LogMessage> lines, List<ControlException> gaps)
    {
        try
        {
            return await lines.MoveNextAsync();
        }
        catch (ControlException gap)
        {
            gaps.Add(gap);
            return false;
        }
    }
}
