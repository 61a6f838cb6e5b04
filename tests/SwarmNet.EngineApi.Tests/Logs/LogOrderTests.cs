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
            await foreach (var line in ReplicaHistory.ReadAsync(new Nodes(lost), "web", s_newestFirst, new() { Follow = follows }, default))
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

    private sealed class Nodes(string lost) : ILogSource
    {
        public IAsyncEnumerable<LogMessage> SubscribeAsync(
            LogSelector selector, LogSubscriptionOptions options, CancellationToken cancellationToken) => s_newestFirst
            .Select(task => task.Id).Where(id => selector.ServiceIds.Count > 0 || selector.TaskIds.Contains(id)).OrderBy(id => id == lost)
            .Select(id => id == lost ? throw new ControlException(Grpc.Core.StatusCode.Unknown, " is incomplete") : Line(id, "\n"))
            .ToAsyncEnumerable();
    }
}
