using System.Runtime.CompilerServices;
using Google.Protobuf;
using SwarmNet.EngineApi.Logs;
using SwarmNet.Manager.Control;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Logs;

public sealed class LogOrderTests
{
    private static readonly List<SwarmTask> s_newestFirst =
    [
        .. Enumerable.Range(1, 5).Reverse().Select(number => new SwarmTask
        {
            Id = $"{number}",
            Slot = 1,
            NodeId = $"node{number % 3}",
            Meta = new() { CreatedAt = new() { Seconds = number } },
            Status = new() { State = number == 5 ? TaskState.Running : TaskState.Failed },
        }),
    ];

    [Test]
    public async Task A_replicas_tasks_come_once_and_in_order([Values] bool follows, [Values("", "2")] string lost)
    {
        var text = "";
        try
        {
            var history = new ReplicaHistory(new Nodes(lost), new() { Follow = follows }, TimeProvider.System);
            await foreach (var line in history.ReadAsync("web", s_newestFirst, default))
            {
                text += line.Context.TaskId;
            }
        }
        catch (ControlException gap)
        {
            text += gap.Message;
        }

        Assert.That(text, Is.EqualTo(lost == "" ? "12345" : "1345 is incomplete"));
    }

    [Test]
    [CancelAfter(30_000)]
    public async Task A_silent_node_is_named_and_its_lines_come_late([Values] bool returns, CancellationToken cancellationToken)
    {
        var nodes = new SilentNode("node1");
        var history = new ReplicaHistory(nodes, new() { Follow = true }, TimeProvider.System) { WritesNotices = true };
        List<string> seen = [];
        await foreach (var line in history.ReadAsync("web", s_newestFirst, cancellationToken))
        {
            seen.Add(line.Stream == LogStream.Stderr ? line.Data.ToStringUtf8() : line.Context.TaskId);
            if (seen[^1] == "5")
            {
                nodes.Returns.SetResult(returns);
            }
            else if (seen.Count == (returns ? 6 : 5))
            {
                break;
            }
        }

        Assert.That(seen[0], Does.Contain("node node1 has not answered yet"));
        Assert.That(seen[1..4], Is.EqualTo(["2", "3", "5"]));
        Assert.That(seen[4..], returns ? Is.EquivalentTo(["1", "4"]) : Has.One.Contains("node node1 is not available"));
    }

    [Test]
    [CancelAfter(30_000)]
    public async Task A_node_that_goes_down_under_a_running_task_is_named(CancellationToken cancellationToken)
    {
        List<SwarmTask> stranded = [];
        var history = new ReplicaHistory(new SilentNode(""), new() { Follow = true }, TimeProvider.System)
        {
            WritesNotices = true,
            FindStranded = () => stranded,
        };
        await using var lines = history.ReadAsync("web", s_newestFirst[..1], cancellationToken).GetAsyncEnumerator(cancellationToken);
        await lines.MoveNextAsync();
        stranded.Add(s_newestFirst[0]);
        await lines.MoveNextAsync();

        Assert.That(lines.Current.Data.ToStringUtf8(), Does.Contain("node node2 is down"));
    }

    [Test]
    public async Task Long_lines_are_whole_up_to_a_limit()
    {
        var part = new string('x', 16 << 10);
        LogMessage[] parts =
            [Line("a", part), Line("b", "b\n"), Line("a", part), Line("a", "\n"), .. Enumerable.Repeat(Line("c", part), 65)];
        var lines = await WholeLines.JoinAsync(parts.ToAsyncEnumerable(), default).ToListAsync();
        Assert.That(lines.Select(line => line.Data.Length), Is.EqualTo((int[])[2, (32 << 10) + 1, 1 << 20, 16 << 10]));
    }

    private static LogMessage Line(string task, string text) =>
        new() { Context = new() { TaskId = task }, Data = ByteString.CopyFromUtf8(text) };

    /// <summary>The other nodes answer at once. A followed log leaves the ended tasks out, and never ends.</summary>
    private sealed class SilentNode(string silent) : ILogSource
    {
        public TaskCompletionSource<bool> Returns { get; } = new();

        public async IAsyncEnumerable<LogMessage> SubscribeAsync(
            LogSelector selector, LogSubscriptionOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            foreach (var task in s_newestFirst.Where(task => options.Follow ? task.Id == "5" : selector.TaskIds.Contains(task.Id)))
            {
                yield return task.NodeId != silent || await Returns.Task.WaitAsync(cancellationToken) ? Line(task.Id, "\n")
                    : throw new ControlException(Grpc.Core.StatusCode.Unknown, $"node {silent} is not available");
            }

            await Task.Delay(options.Follow ? Timeout.Infinite : 0, cancellationToken);
        }
    }

    private sealed class Nodes(string lost) : ILogSource
    {
        public IAsyncEnumerable<LogMessage> SubscribeAsync(
            LogSelector selector, LogSubscriptionOptions options, CancellationToken cancellationToken) => s_newestFirst
            .Select(task => task.Id).Where(id => selector.ServiceIds.Count > 0 || selector.TaskIds.Contains(id)).OrderBy(id => id == lost)
            .Select(id => id == lost ? throw new ControlException(Grpc.Core.StatusCode.Unknown, " is incomplete") : Line(id, "\n"))
            .ToAsyncEnumerable();
    }
}
