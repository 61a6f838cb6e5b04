using System.Globalization;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project logs</c>.</summary>
internal static class ProjectLogs
{
    public static Command Command => ProjectVerb.Make("logs [OPTIONS] [SERVICE...]", "Show the output of services", Declare, Run);

    private static void Declare(FlagSet flags)
    {
        LogPrinter.AddFlags(flags, timestampsShorthand: "t");
        flags.Bool("follow", "f", "Go on until no task runs");
        flags.AddInt("index", "Show only this replica");
        flags.AddText("since", "Show lines from this time on, such as 2026-01-02T13:23:37Z or 42m");
        flags.AddText("tail,n", "Number of last lines of each replica", "all", text => TailOf(text));
        flags.AddText("until", "Show lines up to this time");
    }

    private static int? TailOf(string text)
    {
        if (text != "all" && !int.TryParse(text, CultureInfo.InvariantCulture, out _))
        {
            throw new FormatException("expected a number or all");
        }

        return int.TryParse(text, CultureInfo.InvariantCulture, out var count) && count >= 0 ? count : null;
    }

    private static decimal? TimeOf(Invocation invocation, string flag)
    {
        if (invocation.Flags.Text(flag) is not { Length: > 0 } text)
        {
            return null;
        }

        return decimal.TryParse(LogStream.Timestamp(text, invocation.Context.Time), CultureInfo.InvariantCulture, out var seconds)
            ? seconds
            : throw new CliException($"--{flag} needs a time such as 2026-01-02T13:23:37Z, or a duration such as 42m");
    }

    private static int Run(Invocation invocation)
    {
        var (context, flags, keys) = (invocation.Context, invocation.Flags, invocation.Args);
        var opening = context.Time.GetTimestamp();
        var project = DeployedProject.Open(invocation, keys, onlyReads: true);
        var latency = context.Time.GetElapsedTime(opening);
        var index = flags.Int("index");
        if (index != 0 && (keys.Count != 1 || !project.Select(keys).Exists(one => one.Tasks.Exists(task => one.IndexOf(task) == index))))
        {
            throw new CliException("--index needs one service, and the number of a replica that it has: see `swarm project ps -a`");
        }

        using var printer = new LogPrinter(invocation, project.Select(keys).Select(service => service.Key)) { MergesStreams = true };
        var logs = new LogFollower(context, printer)
        {
            Index = index,
            Latency = latency,
            Since = TimeOf(invocation, "since")?.ToString(CultureInfo.InvariantCulture) ?? "",
            Until = TimeOf(invocation, "until") ?? decimal.MaxValue,
        };
        project.Select(keys).ForEach(service => logs.PrintPast(service, TailOf(flags.Text("tail"))));
        if (flags.IsSet("follow") && !Convergence.Wait(context, HaveEnded))
        {
            return 130;
        }

        if (flags.IsSet("follow"))
        {
            logs.Finish(project.Select(keys));
        }
        else
        {
            logs.FinishLate();
        }

        return logs.IsIncomplete ? 1 : 0;

        bool HaveEnded()
        {
            logs.Update(logs.TryRefresh(project) ? project.Select(keys) : []);
            return !project.Select(keys).Exists(service => service.IsActive) || context.Time.GetUtcNow().ToUnixTimeSeconds() > logs.Until;
        }
    }
}
