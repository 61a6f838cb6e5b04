using System.Globalization;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Commands;

/// <summary>Containers of the node that is asked: <c>ps</c>, <c>logs</c>, <c>exec</c>, <c>container ...</c>.</summary>
internal static class ContainerCommands
{
    private const string Table = "{{.ID}}\t{{.Image}}\t{{.Command}}\t{{.RunningFor}}\t{{.Status}}\t{{.Ports}}\t{{.Names}}";

    private static readonly Dictionary<string, string> s_headers = ListFormat.Titles(
        "ID=CONTAINER ID,Image,Command,CreatedAt,RunningFor=CREATED,Ports,State,Status,Size,Names,Labels,Mounts,LocalVolumes,"
        + "Networks");

    public static Command Group => new()
    {
        Use = "container",
        Short = "Manage containers",
        Commands =
        [
            ContainerWatch.Top, .. Both, Ps.As("ls", "list", "ps"),
            // "update" alone is that of the swarm.
            ContainerChange.Update, ContainerChange.Prune,
            new Command
            {
                Use = "inspect [OPTIONS] CONTAINER [CONTAINER...]", Short = "Display detailed information on one or more containers",
                Flags = ContainerFlags.ContainerInspect, Complete = ContainerNames,
                Run = invocation => InspectFormat.Write(invocation, invocation.Args, null, name => invocation.Context.Client.GetBytes(
                    $"/containers/{Query.Name(name)}/json{(invocation.Flags.IsSet("size") ? "?size=1" : "")}")),
            },
        ],
    };

    /// <summary>What has the same name with and without the word container.</summary>
    public static Command[] Both =>
    [
        ContainerRun.Run, ContainerRun.Create, ContainerAttach.Attach, ContainerAttach.Start, Exec, Logs, Stop, Kill, Remove,
        ContainerChange.Restart, ContainerChange.Pause, ContainerChange.Unpause, ContainerChange.Rename,
        ContainerCopy.Copy, ContainerFiles.Diff, ContainerFiles.Commit, ContainerFiles.Export,
        ContainerWatch.Stats, ContainerWatch.Wait, ContainerWatch.Port,
    ];

    public static Command Ps => new()
    {
        Use = "ps [OPTIONS]",
        Short = "List containers",
        Flags = ContainerFlags.Ps,
        Run = List,
        AliasPaths = ["container ls", "container list", "container ps", "ps"],
    };

    public static Command Logs => new()
    {
        Use = "logs [OPTIONS] CONTAINER",
        Short = "Fetch the logs of a container",
        Flags = ContainerFlags.Logs,
        Run = ShowLogs,
        AliasPaths = ["container logs", "logs"],
        Complete = ContainerNames,
    };

    public static Command Exec => new()
    {
        Use = "exec [OPTIONS] CONTAINER COMMAND [ARG...]",
        Short = "Execute a command in a running container",
        Interspersed = false,
        Flags = ContainerFlags.Exec,
        Run = ContainerExec.Run,
        AliasPaths = ["container exec", "exec"],
        Complete = ContainerNames,
    };

    public static Command Stop => new()
    {
        Use = "stop [OPTIONS] CONTAINER [CONTAINER...]",
        Short = "Stop one or more running containers",
        Flags = ContainerFlags.Stop,
        AliasPaths = ["container stop", "stop"],
        Complete = ContainerNames,
        Run = invocation => PostStop(invocation, "stop"),
    };

    public static Command Kill => new()
    {
        Use = "kill [OPTIONS] CONTAINER [CONTAINER...]",
        Short = "Kill one or more running containers",
        Flags = ContainerFlags.Kill,
        AliasPaths = ["container kill", "kill"],
        Complete = ContainerNames,
        Run = invocation => Each.Run(invocation, name =>
        {
            var signal = invocation.Flags.Text("signal");
            invocation.Context.Client.Post($"/containers/{Query.Name(name)}/kill{(signal.Length > 0 ? "?signal=" + Query.Escape(signal) : "")}");
            return name;
        }),
    };

    public static Command Remove => new()
    {
        Use = "rm [OPTIONS] CONTAINER [CONTAINER...]",
        Short = "Remove one or more containers",
        Flags = ContainerFlags.Rm,
        AliasPaths = ["container rm", "container remove", "rm"],
        Complete = ContainerNames,
        Run = invocation => Each.Run(invocation, name =>
        {
            var flags = invocation.Flags;
            var query = string.Join('&', new[] { ("force", "force"), ("link", "link"), ("volumes", "v") }.Where(pair => flags.IsSet(pair.Item1)).Select(pair => pair.Item2 + "=1"));

            // A link is named CONTAINER/ALIAS.
            var path = string.Join('/', name.Split('/').Select(Query.Escape));
            invocation.Context.Client.Delete($"/containers/{path}{(query.Length > 0 ? "?" + query : "")}");
            return name;
        }),
    };

    internal static IEnumerable<string> ContainerNames(CliContext context) => ContainerNames(context, "/containers/json");

    /// <summary>Also of those that do not run.</summary>
    internal static IEnumerable<string> AllContainerNames(CliContext context) => ContainerNames(context, "/containers/json?all=1");

    /// <summary>Asks for a <c>stop</c> or <c>restart</c>, with the signal and the seconds to wait that the flags say.</summary>
    internal static int PostStop(Invocation invocation, string what) => Each.Run(invocation, name =>
    {
        var query = new Query();
        if (invocation.Flags.Changed("timeout"))
        {
            query["t"] = invocation.Flags.Text("timeout");
        }

        if (invocation.Flags.Changed("signal"))
        {
            query["signal"] = invocation.Flags.Text("signal");
        }

        var note = what == "stop" ? TaskStopNote.For(invocation.Context, name) : null;
        invocation.Context.Client.Post($"/containers/{Query.Name(name)}/{what}?{query}");
        if (note is not null)
        {
            invocation.Error.WriteLine(note);
        }

        return name;
    });

    private static IEnumerable<string> ContainerNames(CliContext context, string path) =>
        context.Client.GetAll<ContainerSummary>(path).Select(NameOf).Where(name => name.Length > 0);

    private static int List(Invocation invocation)
    {
        var flags = invocation.Flags;
        var format = flags.Text("format");
        var size = flags.IsSet("size") || format.Contains(".Size", StringComparison.Ordinal);
        var query = new List<(string, string)>();
        var limit = flags.IsSet("latest") ? 1 : flags.Int("last");
        if (flags.IsSet("all"))
        {
            query.Add(("all", "1"));
        }

        if (limit > 0)
        {
            query.Add(("limit", limit.ToString(CultureInfo.InvariantCulture)));
        }

        if (size)
        {
            query.Add(("size", "1"));
        }

        var truncate = !flags.IsSet("no-trunc");
        return ClusterList.Show<ContainerSummary>(
            invocation, "/containers/json", ClusterCalls.Containers, Filters.FromFlag(flags).AppendTo("", query.ToArray()),
            flags.IsSet("size") ? Table + "\t{{.Size}}" : Table, s_headers,
            container => [Row(invocation, container, truncate)]);
    }

    private static string NameOf(ContainerSummary container) =>
        string.Join(',', container.Names.Select(name => name.TrimStart('/')).Where(name => !name.Contains('/', StringComparison.Ordinal)));

    private static TemplateRow Row(Invocation invocation, ContainerSummary container, bool truncate)
    {
        var command = container.Command;
        var created = PrettyTime.OfUnixSeconds(container.Created);
        var image = container.Image;
        var row = new TemplateRow("*formatter.ContainerContext")
        {
            ["ID"] = truncate ? GoText.ShortId(container.Id) : container.Id,
            ["Image"] = image.Length == 0 ? "<no image>" : truncate ? ImageName.WithoutDigest(image) : image,
            ["Command"] = GoText.Quote(truncate ? GoText.Ellipsis(command, 20) : command),
            ["CreatedAt"] = PrettyTime.GoFormat(created),
            ["RunningFor"] = PrettyTime.Ago(created, invocation.Context.Time.GetUtcNow()),
            ["Platform"] = null,
            ["Ports"] = Ports(container.Ports),
            ["State"] = container.State,
            ["Status"] = container.Status,
            ["Size"] = Size(container),
            ["Names"] = NameOf(container),
            ["Labels"] = Labels.Join(container.Labels),
            ["Mounts"] = string.Join(',', container.Mounts.Select(mount => mount.Name is { Length: > 0 } name ? name : mount.Source)
                .Select(name => truncate ? GoText.Ellipsis(name, 15) : name)),
            ["LocalVolumes"] = container.Mounts.Count(mount => mount.Driver == "local").ToString(CultureInfo.InvariantCulture),
            ["Networks"] = string.Join(',', container.NetworkSettings.Networks?.Keys ?? []),
        };
        row.Labels = Labels.Sorted(container.Labels);
        return row;
    }

    private static string Size(ContainerSummary container)
    {
        var own = Humanize.Size(container.SizeRw, 3);
        var whole = container.SizeRootFs;
        return whole > 0 ? $"{own} (virtual {Humanize.Size(whole, 3)})" : own;
    }

    private static string Ports(IEnumerable<PortSummary> ports) => string.Join(", ", ports
        .OrderBy(port => port.Type, StringComparer.Ordinal).ThenBy(port => port.PrivatePort)
        .ThenBy(port => port.IP ?? "", StringComparer.Ordinal)
        .Select(port =>
        {
            var inside = string.Create(CultureInfo.InvariantCulture, $"{port.PrivatePort}/{port.Type}");
            var ip = port.IP ?? "";
            return port.PublicPort is 0 or null ? inside
                : $"{(ip.Contains(':', StringComparison.Ordinal) ? $"[{ip}]" : ip)}:{port.PublicPort}->{inside}";
        }));

    private static int ShowLogs(Invocation invocation)
    {
        var flags = invocation.Flags;
        var client = invocation.Context.Client;
        var path = $"/containers/{Query.Name(invocation.Args[0])}";
        var tty = client.Get<ContainerDetails>(path + "/json").Config.Tty;
        var query = new Query() { ["stderr"] = "1", ["stdout"] = "1", ["tail"] = flags.Text("tail") };
        LogStream.AddCommon(query, flags, invocation.Context.Time);
        if (flags.IsSet("details"))
        {
            query["details"] = "1";
        }

        if (flags.Text("until").Length > 0)
        {
            query["until"] = LogStream.Timestamp(flags.Text("until"), invocation.Context.Time);
        }

        using var response = client.Send(HttpMethod.Get, $"{path}/logs?{query}");
        invocation.Context.Flush();
        if (tty)
        {
            using var output = invocation.Context.OpenOutput(false);
            response.Content.ReadAsStream().CopyTo(output);
        }
        else
        {
            LogStream.Copy(response.Content.ReadAsStream(), invocation.Context, null);
        }

        return 0;
    }
}
