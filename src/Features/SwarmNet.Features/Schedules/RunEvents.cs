using System.Globalization;

namespace SwarmNet.Features.Schedules;

/// <summary>Adds what happens to a scheduled job's runs to the event of its service.</summary>
internal static class RunEvents
{
    public static void Edit(ChangeEvents events)
    {
        if (events is { Main: { } happened, Change: { Before: Service before, After: Service { Runs: not null } after } })
        {
            var attributes = new Dictionary<string, string>(happened.Attributes);
            Compare(attributes, before, after);
            events.Main = happened with { Attributes = attributes };
        }
    }

    /// <summary><c>run.running</c>, <c>run.complete</c> and the like give a run's number, or how many runs have not begun.</summary>
    private static void Compare(Dictionary<string, string> attributes, Service before, Service after)
    {
        foreach (var run in RunsIn(after.Runs).Except(RunsIn(before.Runs)))
        {
            attributes[$"run.{run.State}".ToLowerInvariant()] =
                (run.Iteration > 0 ? run.Iteration : run.More + 1).ToString(CultureInfo.InvariantCulture);
            if (run.Message.Length > 0)
            {
                attributes["reason"] = attributes.TryGetValue("reason", out var other) ? $"{other}; {run.Message}" : run.Message;
            }
        }

        if (after.Runs.Problem.Length > 0 && after.Runs.Problem != before.Runs?.Problem)
        {
            attributes["reason"] = after.Runs.Problem;
        }

        static IEnumerable<JobRun> RunsIn(JobRuns? runs) => runs?.Past.Append(runs.Running).Append(runs.Waiting).OfType<JobRun>() ?? [];
    }
}
