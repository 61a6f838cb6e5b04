using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Reach;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Commands;

/// <summary>Looking at running containers: <c>stats</c>, <c>top</c>, <c>wait</c>, <c>port</c>.</summary>
internal static class ContainerWatch
{
    private const string Table = "{{.ID}}\t{{.Name}}\t{{.CPUPerc}}\t{{.MemUsage}}\t{{.MemPerc}}\t{{.NetIO}}\t{{.BlockIO}}\t{{.PIDs}}";
    private const string ClearScreen = "\u001b[2J\u001b[H";

    private static readonly Dictionary<string, string> s_headers = ListFormat.Titles(
        "BlockIO=BLOCK I/O,CPUPerc=CPU %,Container,ID=CONTAINER ID,MemPerc=MEM %,MemUsage=MEM USAGE / LIMIT,Name,"
        + "NetIO=NET I/O,PIDs");

    public static Command Stats => new()
    {
        Use = "stats [OPTIONS] [CONTAINER...]",
        Short = "Display a live stream of container(s) resource usage statistics",
        Flags = ContainerFlags.Stats,
        Run = ShowStats,
        AliasPaths = ["container stats", "stats"],
        Complete = ContainerCommands.ContainerNames,
    };

    public static Command Top => new()
    {
        Use = "top CONTAINER [ps OPTIONS]",
        Short = "Display the running processes of a container",
        Arguments = ArgumentCount.AtLeast(1),
        Interspersed = false,
        AliasPaths = ["container top", "top"],
        Complete = ContainerCommands.ContainerNames,
        Run = invocation =>
        {
            var arguments = string.Join(' ', invocation.Args.Skip(1));
            var answer = invocation.Context.Client.Get<ContainerProcessesResponse>(
                $"/containers/{Query.Name(invocation.Args[0])}/top{(arguments.Length > 0 ? "?ps_args=" + Query.Escape(arguments) : "")}");
            var rows = (answer.Processes ?? []).Prepend(answer.Titles ?? []);
            invocation.Out.Write(TabWriter.Align(string.Concat(rows.Select(row => TabWriter.Row(row) + "\n"))));
            return 0;
        },
    };

    public static Command Wait => new()
    {
        Use = "wait CONTAINER [CONTAINER...]",
        Short = "Block until one or more containers stop, then print their exit codes",
        AliasPaths = ["container wait", "wait"],
        Complete = ContainerCommands.ContainerNames,
        Run = invocation => Each.Run(
            invocation, name => invocation.Context.Client.Post<ContainerWaitResponse>($"/containers/{Query.Name(name)}/wait").StatusCode
                .ToString(CultureInfo.InvariantCulture)),
    };

    public static Command Port => new()
    {
        Use = "port CONTAINER [PRIVATE_PORT[/PROTO]]",
        Short = "List port mappings or a specific mapping for the container",
        AliasPaths = ["container port", "port"],
        Complete = ContainerCommands.ContainerNames,
        Run = ShowPorts,
    };

    private static int ShowPorts(Invocation invocation)
    {
        var (name, asked) = (invocation.Args[0], invocation.Args.Count > 1 ? invocation.Args[1] : "");
        if (asked.Length > 0)
        {
            CheckPort(asked.Split('/')[0]);
        }

        var key = asked.Contains('/', StringComparison.Ordinal) ? asked : asked + "/tcp";
        var container = invocation.Context.Client.Get<ContainerDetails>($"/containers/{Query.Name(name)}/json");
        var lines = container.NetworkSettings.Ports.Entries
            .Where(port => asked.Length == 0 || port.Key == key)
            .SelectMany(port => port.Value.Select(host => (asked.Length == 0 ? port.Key + " -> " : "") + Address(host)))
            .Order(NaturalOrder.Instance).ToList();
        if (asked.Length > 0 && lines.Count == 0)
        {
            throw new CliException($"Error: No public port '{asked}' published for {name}");
        }

        lines.ForEach(invocation.Out.WriteLine);
        return 0;

        static string Address(PortBinding host) =>
            (host.HostIP.Contains(':', StringComparison.Ordinal) ? $"[{host.HostIP}]" : host.HostIP) + ":" + host.HostPort;
    }

    private static void CheckPort(string port)
    {
        try
        {
            GoNumber.ParseUInt(port, ushort.MaxValue);
        }
        catch (FormatException error)
        {
            throw new CliException($"Error: invalid port ({port}): {error.Message}");
        }
    }

    /// <summary><c>service stats</c>.</summary>
    internal static int ShowServiceStats(Invocation invocation) => Repeat(
        invocation,
        () => ClusterList.Ask(() =>
            invocation.Context.Client.Get<Gathered<ContainerStats>>(ClusterCalls.ServiceStats.PathOf(invocation.Args[0]))),
        answer => ClusterList.Write(
            invocation, answer, invocation.Flags.Text("format"), Table, s_headers,
            stats => [Row(asked: null, stats, !invocation.Flags.IsSet("no-trunc"))]));

    private static int ShowStats(Invocation invocation)
    {
        var (flags, client) = (invocation.Flags, invocation.Context.Client);
        return Repeat(invocation, Read, rows =>
        {
            ListFormat.Write(invocation, flags.Text("format"), Table, s_headers, rows);
            return 0;
        });

        List<TemplateRow> Read()
        {
            var names = invocation.Args.Count > 0 ? invocation.Args
                : [.. client.GetAll<ContainerSummary>(flags.IsSet("all") ? "/containers/json?all=1" : "/containers/json")
                    .Select(one => one.Id)];

            // Each looks for a second.
            var asked = names.Select(name => Task.Run(() => (Name: name, Answer: client.Get($"/containers/{Query.Name(name)}/stats?stream=0")))).ToArray();
            return [.. asked.Select(task => task.GetAwaiter().GetResult())
                .Select(found => Row(found.Name, found.Answer.Read<ContainerStats>(), !flags.IsSet("no-trunc")))];
        }
    }

    /// <summary>Reads and shows at most once a second, until interrupted; the exit code of the last time.</summary>
    private static int Repeat<T>(Invocation invocation, Func<T> read, Func<T, int> show)
    {
        using var interrupt = new CancellationTokenSource();
        using var registration = invocation.Context.CatchInterrupt(interrupt);
        var isOnce = invocation.Flags.IsSet("no-stream");
        while (true)
        {
            var next = Environment.TickCount64 + 1000;
            var found = read();
            if (!isOnce && invocation.Context.OutputIsTerminal)
            {
                invocation.Context.RawOut.Write(ClearScreen);
            }

            var exitCode = show(found);
            invocation.Out.Flush();
            if (isOnce || interrupt.Token.WaitHandle.WaitOne((int)Math.Max(0, next - Environment.TickCount64)))
            {
                return exitCode;
            }
        }
    }

    /// <summary>As Docker's client computes them: memory without files that nobody used lately, 100 % for each processor.</summary>
    private static TemplateRow Row(string? asked, ContainerStats stats, bool truncate)
    {
        var (now, before, id) = (stats.CPUStats ?? new(), stats.PreCPUStats ?? new(), stats.ID ?? "");
        var machine = (long)(now.SystemUsage ?? 0) - (long)(before.SystemUsage ?? 0);
        var own = (long)(now.CPUUsage?.TotalUsage ?? 0) - (long)(before.CPUUsage?.TotalUsage ?? 0);
        var processor = machine > 0 ? (double)own / machine * (now.OnlineCPUs ?? 0) * 100 : 0;
        var inactive = (stats.MemoryStats?.Stats).Entries.FirstOrDefault(one => one.Key == "inactive_file").Value;
        var (memory, limit) = ((long)(stats.MemoryStats?.Usage ?? 0) - (long)inactive, stats.MemoryStats?.Limit ?? 0);
        var disk = stats.BlkioStats?.IoServiceBytesRecursive ?? [];
        return new TemplateRow("*container.statsContext")
        {
            ["BlockIO"] = $"{Disk("read")} / {Disk("write")}",
            ["CPUPerc"] = Percent(processor),
            ["Container"] = asked ?? id,
            ["ID"] = truncate ? GoText.ShortId(id) : id,
            ["MemPerc"] = Percent(limit > 0 ? 100.0 * memory / limit : 0),
            ["MemUsage"] = $"{Humanize.BinarySize(memory)} / {Humanize.BinarySize(limit)}",
            ["Name"] = (stats.Name ?? "").TrimStart('/'),
            ["NetIO"] = $"{Net(one => one.RxBytes)} / {Net(one => one.TxBytes)}",
            ["PIDs"] = (stats.PidsStats?.Current ?? 0).ToString(CultureInfo.InvariantCulture),
        };

        string Disk(string operation) =>
            Total(disk.Where(one => one.Op.Equals(operation, StringComparison.OrdinalIgnoreCase)).Select(one => one.Value));
        string Net(Func<NetworkStats, ulong> counter) => Total(stats.Networks.Entries.Select(network => counter(network.Value)));
        static string Total(IEnumerable<ulong> bytes) => Humanize.Size(bytes.Sum(count => (long)count), 3);
        static string Percent(double value) => value.ToString("0.00", CultureInfo.InvariantCulture) + "%";
    }
}
