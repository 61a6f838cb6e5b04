using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Executor;

/// <summary>What explains the end of a task's container. It goes with the task's last status: later the container, or its node, may be gone.</summary>
internal static class ContainerEnd
{
    // The task's replacement waits for this.
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(2);

    public static async Task<TaskDetails> DescribeAsync(IOwnedContainers engine, ContainerRecord container, TimeProvider time)
    {
        var details = new TaskDetails { OutOfMemory = container.IsOutOfMemory, BelowMemoryLimit = container.WasBelowMemoryLimit };

        // The very last check may have been cut short by the container's end, without a word.
        if (container.HealthProbes.Reverse().TakeWhile(probe => probe.ExitCode != 0).FirstOrDefault(probe => probe.Output.Length > 0) is { } failed)
        {
            details.HealthLines.AddRange(failed.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }

        try
        {
            using var patience = new CancellationTokenSource(s_patience, time);
            var query = new ContainerLogQuery { Output = true, Error = true, Tail = TaskStatusLimits.MaxLines };
            await foreach (var entry in engine.ReadLogAsync(container.Id, query, patience.Token))
            {
                details.LogLines.Add(TaskStatusLimits.Cut(Encoding.UTF8.GetString(entry.Line.Span).TrimEnd(), TaskStatusLimits.MaxLine));
            }
        }
        catch (Exception e)
        {
            // Whatever it was, the task's end must be reported.
            details.LogLines.Add($"(the log could not be read: {e.Message})");
        }

        return details.Limited();
    }
}
