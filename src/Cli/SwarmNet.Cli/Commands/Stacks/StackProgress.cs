using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Commands.Why;
using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Waits for all services of a deploy at once, and shows a line for each.</summary>
internal static class StackProgress
{
    // Outlasts the election of a leader, or a restart of the daemon.
    private static readonly TimeSpan s_enginePatience = TimeSpan.FromSeconds(20);

    /// <summary>0 when every service has converged.</summary>
    /// <param name="context">Engine, outputs and clock.</param>
    /// <param name="stack">The stack's name.</param>
    /// <param name="serviceIds">The services to wait for, in the order of their lines.</param>
    /// <param name="changedIds">Those of them that were just created or updated.</param>
    /// <param name="quiet">No lines; warnings and errors are still written.</param>
    /// <param name="timeout">Null: as long as anything gets on.</param>
    /// <param name="watch">The deployment's record; null if it has none.</param>
    /// <param name="rules">Those of a project's command; null for a stack's.</param>
    /// <exception cref="CliException">Services are in trouble or the time is up (exit code 1), or the wait was interrupted (130).</exception>
    internal static int Wait(
        CliContext context, string stack, IReadOnlyCollection<string> serviceIds, IReadOnlyCollection<string> changedIds, bool quiet,
        TimeSpan? timeout, DeploymentWatch? watch = null, WaitRules? rules = null)
    {
        var judge = new StackJudge(serviceIds, changedIds);
        var display = new ProgressDisplay(context, quiet);
        var verdicts = new List<Verdict>();
        var followed = changedIds.ToHashSet();
        var log = new OutcomeLog(changedIds);
        var (returnsEarly, isAbandoned) = (rules is { ReturnsEarly: true }, false);
        var (start, startedAt, answered) = (context.Time.GetTimestamp(), context.Time.GetUtcNow(), TimeSpan.Zero);
        if (!Convergence.Wait(context, Step, isEager: returnsEarly))
        {
            throw new CliException($"Interrupted. {GoesOn(context, stack)}", 130);
        }

        if (isAbandoned)
        {
            return 0;
        }

        if (watch is not { IsReplaced: true })
        {
            var isLate = !StackJudge.IsOver(verdicts) && context.Time.GetElapsedTime(start) >= timeout;
            var pointer = judge.HasRolledBack && !isLate ? $"See {TaskCommand(context, stack)}." : GoesOn(context, stack);
            Conclude(context, stack, verdicts, isLate, [.. watch?.Mixed ?? [], pointer]);
        }

        if (!(returnsEarly || rules is { ExcusesFailure: true }) || watch is { IsReplaced: true })
        {
            watch?.Conclude();
        }

        return 0;

        bool Step()
        {
            isAbandoned = rules?.Continues() == false;
            if (isAbandoned)
            {
                return true;
            }

            var elapsed = context.Time.GetElapsedTime(start);
            var isLate = elapsed >= timeout;
            var shown = verdicts;
            try
            {
                // Tasks first: beside an older service those of a rollback would pass for the new ones.
                var tasks = context.Client.GetAll<TaskResponse>(new Filters().InStack(stack).Add("_up-to-date", "true").AppendTo("/tasks"));
                var services = context.Client.GetAll<EngineService>(new Filters().InStack(stack).AppendTo("/services", ("status", "true")));
                watch?.Poll();
                (verdicts, answered) = (judge.Step(services, tasks, startedAt + elapsed), elapsed);
                verdicts = watch is { Decides: true } ? verdicts.ConvertAll(watch.Overrule) : verdicts;
                verdicts = rules is null ? verdicts : [.. verdicts.Zip(serviceIds, (usual, id) => rules.Judge(
                    usual, services.Find(service => service.ID == id),
                    tasks.FindAll(task => task.ServiceId == id), changedIds.Contains(id)))];
            }
            catch (Exception error) when (error is EngineException { Status: >= 500 } or EngineUnreachableException && !isLate && elapsed - answered < s_enginePatience)
            {
                return false;
            }

            if (watch is { IsReplaced: true })
            {
                return true;
            }

            Show(context, display, verdicts.Where((verdict, i) => IsNews(verdict, shown.ElementAtOrDefault(i), serviceIds.ElementAt(i))));
            var hasConverged = verdicts.TrueForAll(verdict => verdict.Standing == Standing.Done);
            if (returnsEarly)
            {
                return isLate || hasConverged || verdicts.Exists(verdict => verdict.Standing == Standing.Failed);
            }

            if (isLate || (hasConverged && rules is { ExcusesFailure: true }))
            {
                return true;
            }

            return watch is { Decides: true } ? watch.HasEnded : StackJudge.IsOver(verdicts);
        }

        // An unchanged service that runs has had its line.
        bool IsNews(Verdict verdict, Verdict? before, string id)
        {
            if (rules is not null)
            {
                return context.OutputIsTerminal ? verdict.Text != before?.Text : log.Takes(id, verdict, answered);
            }

            var isUp = verdict.Standing == Standing.Done || verdict.IsVerifying;
            if (!isUp)
            {
                followed.Add(id);
            }

            return followed.Contains(id) && verdict.Text != before?.Text;
        }
    }

    private static void Show(CliContext context, ProgressDisplay display, IEnumerable<Verdict> verdicts)
    {
        foreach (var verdict in verdicts)
        {
            // The conclusion states the cause of a failure.
            var hasFailed = verdict.IsOver || verdict.Standing == Standing.Failed;
            var text = (hasFailed ? verdict.Text.Split(": ")[0] : verdict.Text).ReplaceLineEndings(" ");

            // A line that wraps could not be redrawn.
            display.Show(verdict.Name, context.OutputIsTerminal ? GoText.Ellipsis(text, Math.Max(context.Width - verdict.Name.Length - 4, 8)) : text);
        }
    }

    private static void Conclude(CliContext context, string stack, List<Verdict> verdicts, bool isLate, IEnumerable<string> lastLines)
    {
        foreach (var verdict in verdicts.Where(verdict => verdict.IsWarning))
        {
            context.Error.WriteLine($"Warning: service {verdict.Name}: {verdict.Text}");
        }

        var troubled = verdicts.FindAll(verdict => verdict.Standing != Standing.Done);
        if (troubled.Count > 0)
        {
            var headline = $"stack {stack} did not converge{(isLate ? " before the timeout" : "")}:";
            var causes = troubled.SelectMany(one => Explain(context, one, troubled));
            throw new CliException(string.Join('\n', [headline, .. causes, .. lastLines]));
        }
    }

    /// <summary>States each cause once: not again for the services that only wait for it, and not both briefly and in full.</summary>
    private static IEnumerable<string> Explain(CliContext context, Verdict verdict, List<Verdict> troubled)
    {
        var isConsequence = troubled.Exists(other => verdict.Text.Contains($"waiting for service {other.Name} ", StringComparison.Ordinal));
        var reasons = isConsequence ? [] : ReasonText.OfService(context.Client, verdict.Name);
        var text = reasons.Exists(reason => !reason.Note) ? verdict.Text.Split(": ")[0] : verdict.Text;
        return reasons.SelectMany(reason => ReasonText.Lines(reason, context.Client)).Select(line => "    " + line)
            .Prepend($"  {verdict.Name}: {text}");
    }

    private static string GoesOn(CliContext context, string stack) =>
        $"The swarm goes on with the stack: see {TaskCommand(context, stack)}.";

    private static string TaskCommand(CliContext context, string stack) => $"`{context.ProgramName} stack ps --no-trunc {stack}`";
}
