using System.Globalization;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.Features.Schedules;

namespace SwarmNet.Cli.Features.Schedules;

/// <summary>The flags of a schedule, <c>swarm service run</c> and <c>swarm service runs</c>.</summary>
internal sealed class ScheduleCommands : CliFeature
{
    private static readonly string[] s_columns = ["Run", "Due", "State", "Took", "Message"];
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    protected override Command Amend(string path, Command command) => path != "service" ? command : command.With(
        new Command
        {
            Use = "run [OPTIONS] SERVICE [COMMAND] [ARG...]",
            Short = "Run a job now, or a one-off command in a service's image",
            Example = "{0} service run backup\n{0} service run web -- ls -l /run/secrets\n{0} service run -it web sh",
            Flags = flags =>
            {
                flags.Bool("detach", "d", "Exit immediately instead of waiting for the run to end");
                flags.AddText("entrypoint", "Overwrite the service's entrypoint for a command");
                flags.Bool("interactive", "i", "Pass standard input to a command");
                flags.Bool("quiet", "q", "Suppress progress output");
                flags.Bool("tty", "t", "Give a command a pseudo-TTY");
                flags.Bool("with-registry-auth", "", "Send registry authentication details to the node that runs a command");
            },
            Complete = ServiceCommands.ServiceNames,
            Run = Run,
        },
        new Command
        {
            Use = "runs [OPTIONS] SERVICE",
            Short = "List the last and the next runs of a scheduled job",
            Flags = flags => flags.Add("format", "", FlagKind.Text, "string", FlagTexts.ListFormat),
            Complete = ServiceCommands.ServiceNames,
            Run = List,
        });

    private static int Run(Invocation invocation)
    {
        var (client, name, quiet) = (invocation.Context.Client, invocation.Args[0], invocation.Flags.IsSet("quiet"));
        var service = ServiceCommands.Get(client, name);
        if (invocation.Args.Count > 1 || invocation.Flags.Changed("entrypoint"))
        {
            return OneOffs.OneOffCommand.Run(invocation, service);
        }

        if (invocation.Flags.IsSet("with-registry-auth"))
        {
            throw new CliException("--with-registry-auth is for a command: a job runs with the credentials that it has");
        }

        if (invocation.Flags.IsSet("interactive") || invocation.Flags.IsSet("tty"))
        {
            throw new CliException($"-i and -t are for a command, as in `{invocation.Context.ProgramName} service run -it {name} sh`");
        }

        if (service.Read<EngineService>().JobStatus is null)
        {
            throw new CliException($"service {name} is no job: `{invocation.Context.ProgramName} service update --force {name}` replaces its tasks");
        }

        ServiceCommands.Change(invocation, service, spec => spec.TaskTemplate!.ForceUpdate++);
        invocation.Out.WriteLine(name);
        if (invocation.Flags.IsSet("detach"))
        {
            return 0;
        }

        try
        {
            return Wait(invocation, name, new ProgressDisplay(invocation.Context, quiet));
        }
        catch (EngineException error) when (error.Status == 409)
        {
            // A job without a schedule.
            return ServiceProgress.Wait(invocation.Context, name, quiet);
        }
    }

    /// <summary>For the newest run by hand; one that does not complete is an error.</summary>
    private static int Wait(Invocation invocation, string name, ProgressDisplay display)
    {
        DateTimeOffset? due = null;
        for (string? shown = null; ; Thread.Sleep(s_interval))
        {
            var mine = Runs(invocation).FindAll(run => run.ByHand && (due is null || run.DueAt == due));
            var run = mine.Count > 0 ? mine[^1] : throw new CliException($"the run of {name} is no longer listed");
            (due, var state) = (run.DueAt, run.State);
            var subject = run.Run > 0 ? $"run {run.Run}" : "run";
            if (state is not ("waiting" or "running" or "complete"))
            {
                throw new CliException($"{subject} of {name} {state}: {run.Message}");
            }

            if (state != shown)
            {
                display.Show(subject, shown = state);
                display.Flush();
            }

            if (state == "complete")
            {
                return 0;
            }
        }
    }

    private static int List(Invocation invocation)
    {
        var now = invocation.Context.Time.GetUtcNow();
        var rows = Runs(invocation).Select(run => new TemplateRow("*service.runContext")
        {
            ["Run"] = run.Run > 0 ? $"{run.Run}" : "",
            ["Due"] = run.DueAt.ToString("yyyy-MM-dd HH:mm:ss zzz", CultureInfo.InvariantCulture),
            ["State"] = run.State + (run.Count > 1 ? $" ({run.Count} runs)" : run.ByHand ? " (by hand)" : ""),
            ["Took"] = run.StartedAt is { } start ? Humanize.Duration((run.EndedAt ?? now) - start) : "",
            ["Message"] = run.Message,
        });
        var headers = s_columns.ToDictionary(column => column, column => column.ToUpperInvariant());
        ListFormat.Write(invocation, invocation.Flags.Text("format"), string.Join('\t', s_columns.Select(column => "{{." + column + "}}")), headers, rows);
        return 0;
    }

    private static List<ScheduledRun> Runs(Invocation invocation) => invocation.Context.Client.Call(ScheduleCalls.Runs, invocation.Args[0]);
}
