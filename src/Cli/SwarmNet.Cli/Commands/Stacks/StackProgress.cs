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
    /// <exception cref="CliException">Services are in trouble or the time is up (exit code 1), or the wait was interrupted (130).</exception>
    internal static int Wait(CliContext context, string stack, IReadOnlyCollection<string> serviceIds, IReadOnlyCollection<string> changedIds, bool quiet, TimeSpan? timeout)
    {
        var judge = new StackJudge(serviceIds, changedIds);
        var display = new ProgressDisplay(context, quiet);
        var verdicts = new List<Verdict>();
        var (start, startedAt, answered) = (context.Time.GetTimestamp(), context.Time.GetUtcNow(), TimeSpan.Zero);
        return Convergence.Wait(context, Step)
            ? Conclude(context, stack, verdicts)
            : throw new CliException($"Interrupted. {GoesOn(context, stack)}", 130);

        bool Step()
        {
            var elapsed = context.Time.GetElapsedTime(start);
            var isLate = elapsed >= timeout;
            var shown = verdicts;
            try
            {
                // Tasks first: beside an older service those of a rollback would pass for the new ones.
                var tasks = context.Client.Get(new Filters().InStack(stack).Add("_up-to-date", "true").AppendTo("/tasks")).Items();
                var services = context.Client.Get(new Filters().InStack(stack).AppendTo("/services", ("status", "true"))).Items();
                (verdicts, answered) = (judge.Step(services, tasks, startedAt + elapsed), elapsed);
            }
            catch (Exception error) when (error is EngineException { Status: >= 500 } or EngineUnreachableException && !isLate && elapsed - answered < s_enginePatience)
            {
                return false;
            }

            Show(context, display, verdicts.Where((verdict, i) => verdict.Text != shown.ElementAtOrDefault(i)?.Text));
            return isLate || StackJudge.IsOver(verdicts);
        }
    }

    private static void Show(CliContext context, ProgressDisplay display, IEnumerable<Verdict> verdicts)
    {
        foreach (var verdict in verdicts)
        {
            // A line that wraps could not be redrawn.
            var text = verdict.Text.ReplaceLineEndings(" ");
            display.Show(verdict.Name, context.OutputIsTerminal ? GoText.Ellipsis(text, Math.Max(context.Width - verdict.Name.Length - 4, 8)) : text);
        }
    }

    private static int Conclude(CliContext context, string stack, List<Verdict> verdicts)
    {
        foreach (var verdict in verdicts.Where(verdict => verdict.IsWarning))
        {
            context.Error.WriteLine($"Warning: service {verdict.Name}: {verdict.Text}");
        }

        var troubled = verdicts.FindAll(verdict => verdict.Standing != Standing.Done);
        return troubled.Count == 0 ? 0 : throw new CliException(string.Join(
            '\n',
            [
                $"stack {stack} did not converge{(StackJudge.IsOver(verdicts) ? "" : " before the timeout")}:",
                .. troubled.SelectMany(verdict => ReasonText.OfService(context.Client, verdict.Name)
                    .SelectMany(reason => ReasonText.Lines(reason, context.Client)).Select(line => "    " + line).Prepend($"  {verdict.Name}: {verdict.Text}")),
                GoesOn(context, stack),
            ]));
    }

    private static string GoesOn(CliContext context, string stack) => $"The swarm goes on with the stack: see `{context.ProgramName} stack ps --no-trunc {stack}`.";
}
