using System.Collections.Concurrent;
using System.Text;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>What is said of a service that did not converge: its verdict, the failing task, and the end of that task's log.</summary>
internal static class TroubleReport
{
    private const int LogLines = 10;
    private const int LongestLine = 500;

    // The task's node may never answer.
    private static readonly TimeSpan s_logPatience = TimeSpan.FromSeconds(5);

    public static List<string> Lines(EngineClient client, Verdict verdict)
    {
        List<string> lines = [$"  {verdict.Name}: {verdict.Text}"];
        if (FailingTask(client, verdict) is { } task)
        {
            var reason = SlotJudge.Reason(task);
            var node = new Names(client, resolve: true).Node(task.Text("NodeID"));
            lines.Add($"    task {GoText.ShortId(task.Text("ID"))} on {node}{(verdict.Text.EndsWith(reason, StringComparison.Ordinal) ? "" : ": " + reason)}");
            lines.AddRange(Log(client, task).Select(line => "    | " + GoText.Ellipsis(line.TrimEnd(), LongestLine)));
        }

        return lines;
    }

    private static Json? FailingTask(EngineClient client, Verdict verdict)
    {
        try
        {
            if (verdict.IsOfUpdate)
            {
                // A rollback can be over before its cause was seen, and the task that paused an update may have left the history.
                var tasks = client.Get(new Filters().Add("service", verdict.Name).AppendTo("/tasks")).Items();
                return tasks.Find(task => task.Text("ID") == verdict.TaskId)
                    ?? tasks.Where(task => task.Text("Status", "State") is "failed" or "rejected").MaxBy(task => task.Time("CreatedAt"));
            }

            return verdict.TaskId.Length > 0 ? client.Get($"/tasks/{verdict.TaskId}") : null;
        }
        catch (EngineException)
        {
            // It is gone; the verdict stands without it.
            return null;
        }
    }

    private static IEnumerable<string> Log(EngineClient client, Json task)
    {
        if (task.Text("Status", "State") == "rejected")
        {
            return [];
        }

        var parts = new ConcurrentQueue<string>();
        var reader = new Thread(() => ReadLog(client, task, parts)) { IsBackground = true };
        reader.Start();
        reader.Join(s_logPatience);
        return string.Concat(parts).Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(LogLines);
    }

    private static void ReadLog(EngineClient client, Json task, ConcurrentQueue<string> parts)
    {
        try
        {
            using var response = client.Send(HttpMethod.Get, $"/tasks/{task.Text("ID")}/logs?stderr=1&stdout=1&tail={LogLines}");
            using var body = new StreamReader(response.Content.ReadAsStream());
            foreach (var part in task.IsTrue("Spec", "ContainerSpec", "TTY") ? [body.ReadToEnd()] : LogStream.Frames(body.BaseStream).Select(frame => Encoding.UTF8.GetString(frame.Bytes)))
            {
                parts.Enqueue(part);
            }
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException or CliException or IOException or ObjectDisposedException or OperationCanceledException)
        {
            parts.Enqueue($"\n(the log could not be read: {error.Message})");
        }
    }
}
