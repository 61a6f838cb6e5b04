using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.EngineApi;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>project ps</c> and <c>project ls</c>.</summary>
internal static class ProjectLists
{
    private const string Table = "{{.Name}}\t{{.Image}}\t{{.Command}}\t{{.Service}}\t{{.RunningFor}}\t{{.Status}}\t{{.Ports}}\t{{.Node}}";

    private const string Titles =
        "ID=CONTAINER ID,Name,Names,Project,Service,Image,Command,CreatedAt,RunningFor=CREATED,Ports,State,Status,"
        + "Size,Labels,Engine,Node,Health,ExitCode,Publishers,Mounts,LocalVolumes,Networks";

    public static Command Ps => ProjectVerb.Make("ps [OPTIONS] [SERVICE...]", "List the replicas of services on all nodes", PsFlags, RunPs);

    public static Command Ls => ProjectVerb.Make("ls [OPTIONS]", "List the projects of the swarm", LsFlags, RunLs) with { Complete = null };

    private static void PsFlags(FlagSet flags)
    {
        flags.Bool("all", "a", "Also list what has exited, and one-off commands");
        flags.AddFilter("List only replicas with status=STATE", "filter");
        flags.AddText("format", "Format of the output: \"table\", \"json\" or a Go template");
        flags.Bool("no-trunc", "", "Do not truncate output");
        flags.Bool("orphans", "", "Include the services that the files do not have (default true)", @default: true);
        flags.Bool("quiet", "q", "Print only the containers' IDs");
        flags.Bool("services", "", "Print only the names of the services");
        flags.AddList("status", "List only replicas in this state (\"created\", \"running\", \"restarting\", \"removing\", \"exited\")");
    }

    private static void LsFlags(FlagSet flags)
    {
        flags.Bool("all", "a", "Also list stopped projects");
        flags.AddFilter("List only projects that match name=PATTERN", "filter");
        flags.AddText("format", "Format of the output (\"table\", \"json\")", "table", StackFlags.OneOf("table", "json"));
        flags.Bool("quiet", "q", "Print only the names");
    }

    private static List<string> FilterValues(FlagSet flags, string name) => [.. flags.List("filter").Select(filter =>
        KeyValue.Cut(filter, out var value) == name ? value ?? "" : throw new CliException($"unknown filter {filter}: use {name}=VALUE"))];

    private static List<string> WantedStates(Invocation invocation)
    {
        List<string> states =
            [.. invocation.Flags.List("status").Concat(FilterValues(invocation.Flags, "status")).Select(state => state.ToLowerInvariant())];
        foreach (var unknown in states.Except(["created", "running", "restarting", "removing", "exited", "paused", "dead"]))
        {
            invocation.Context.Error.WriteLine(
                $"warning: {QuotedText.Quote(unknown)} is no state: use created, running, restarting, removing or exited");
        }

        return states;
    }

    private static int RunPs(Invocation invocation)
    {
        var (flags, keys, client) = (invocation.Flags, invocation.Args, invocation.Context.Client);
        var states = WantedStates(invocation);
        var project = DeployedProject.Open(invocation, keys, onlyReads: true);
        var wanted = keys.Count > 0 ? keys : flags.IsSet("orphans") ? null : project.Files?.SelectedServices;
        var replicas = (wanted?.SelectMany(project.WithOneOffs).Distinct() ?? project.All).SelectMany(Replica.Of)
            .Where(one => states.Count > 0 ? states.Contains(one.State) : flags.IsSet("all") || (one.IsUp && !one.Service.IsOneOff))
            .Select(one => one with { Declared = project.Model.Services.GetValueOrDefault(one.Service.Key) })
            .OrderBy(one => one.Name, NaturalOrder.Instance).ToList();
        if (flags.IsSet("quiet") || flags.IsSet("services"))
        {
            replicas.Select(one => flags.IsSet("quiet") ? one.Id : one.Service.Key).Except([""]).ToList().ForEach(invocation.Out.WriteLine);
            return 0;
        }

        var containers = ContainersOf(client, project.Name);
        var names = new Names(client, resolve: true);
        ListFormat.Write(invocation, flags.Text("format"), Table, ListFormat.Titles(Titles), replicas.Select(one => one.ToRow(
            containers.Find(container => container.Id == one.Id),
            one.Task.NodeId is { Length: > 0 } node ? names.Node(node) : "",
            invocation.Context.Time.GetUtcNow(), !flags.IsSet("no-trunc"))));
        return 0;
    }

    private static List<ContainerSummary> ContainersOf(EngineClient client, string stack)
    {
        try
        {
            var path = new Filters().InStack(stack).AppendTo(ClusterCalls.Containers.Pattern, ("all", "1"));
            return client.Get<Gathered<ContainerSummary>>(path).Items;
        }
        catch (EngineException error) when (error.Status == 403)
        {
            // The swarm's --reach forbids asking the nodes.
            return [];
        }
    }

    private static int RunLs(Invocation invocation)
    {
        var (flags, client) = (invocation.Flags, invocation.Context.Client);
        var patterns = FilterValues(flags, "name");
        var names = client.GetAll<EngineService>(new Filters().Add("label", KnownLabels.ProjectGroup.Name).AppendTo("/services"))
            .Select(service => service.Labels.ValueOf(StackLabels.Namespace)).Except([""]).Order(StringComparer.Ordinal)
            .Where(name => patterns.Count == 0 || patterns.Exists(pattern => Matches(name, pattern)));
        var projects = names.Select(name => (Name: name, Status: StatusOf(new(client, name, files: null), flags.IsSet("all"))))
            .Where(project => project.Status.Length > 0).ToList();

        // The swarm does not store where a client has its files.
        if (flags.IsSet("quiet"))
        {
            projects.ForEach(project => invocation.Out.WriteLine(project.Name));
        }
        else if (flags.Text("format") == "json")
        {
            var rows = projects.Select(one => new JsonObject { ["Name"] = one.Name, ["Status"] = one.Status, ["ConfigFiles"] = "N/A" });
            invocation.Out.WriteLine(new JsonArray([.. rows]).ToJsonString());
        }
        else
        {
            var rows = projects.Select(one => TabWriter.Row(one.Name, one.Status) + "\n");
            invocation.Out.Write(TabWriter.Align("NAME\tSTATUS\n" + string.Concat(rows)));
        }

        return 0;
    }

    private static string StatusOf(DeployedProject project, bool countsAll) => string.Join(", ", project.All.SelectMany(Replica.Of)
        .Where(one => countsAll || one.IsUp).CountBy(one => one.State).Select(one => $"{one.Key}({one.Value})")
        .Order(StringComparer.Ordinal));

    private static bool Matches(string name, string pattern)
    {
        try
        {
            return Regex.IsMatch(name, pattern, RegexOptions.None, TimeSpan.FromSeconds(1));
        }
        catch (ArgumentException error)
        {
            throw new CliException($"the filter needs a regular expression: {error.Message}");
        }
    }
}
