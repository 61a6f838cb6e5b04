using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Why;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary>The table of tasks that <c>service ps</c> and <c>node ps</c> print.</summary>
internal static class TaskList
{
    private const string Table = "{{.ID}}\t{{.Name}}\t{{.Image}}\t{{.Node}}\t{{.DesiredState}}\t{{.CurrentState}}\t{{.Error}}\t{{.Ports}}";
    private const int MaxErrorRunes = 30;

    private static readonly Dictionary<string, string> s_headers = ListFormat.Titles(
        "ID,Name,Image,Node,DesiredState,CurrentState,Error,Ports");

    public static void Write(Invocation invocation, IReadOnlyList<TaskResponse> tasks)
    {
        var flags = invocation.Flags;
        var names = new Names(invocation.Context.Client, !flags.IsSet("no-resolve"));
        // Quiet lists are for other commands: whole IDs.
        var truncate = !flags.IsSet("no-trunc") && !flags.IsSet("quiet");
        var format = flags.Text("format");
        var isTable = ListFormat.IsTable(format);
        if (flags.IsSet("quiet") && isTable)
        {
            format = "{{.ID}}";
            isTable = false;
        }

        var sorted = tasks.Select(task => (Task: task, Name: TaskName(task, names)))
            .OrderBy(item => item.Name, NaturalOrder.Instance)
            .ThenByDescending(item => item.Task.Created);
        var rows = new List<TemplateRow>();
        var previous = "";
        foreach (var (task, name) in sorted)
        {
            var shown = isTable && name == previous ? " \\_ " + name : name;
            previous = name;
            rows.Add(Row(invocation, task, shown, names.Node(task.NodeId), truncate));
        }

        ListFormat.Write(invocation, format, Table, s_headers, rows);
        if (format.Length == 0)
        {
            ReasonText.WriteUnder(invocation.Context, tasks);
        }
    }

    /// <summary>Service and slot, or service and node where tasks have no slot.</summary>
    private static string TaskName(TaskResponse task, Names names)
    {
        if (task.Name is { Length: > 0 } own)
        {
            return own;
        }

        var service = names.Service(task.ServiceId);
        var slot = task.SlotNumber;
        return slot != 0 ? string.Create(CultureInfo.InvariantCulture, $"{service}.{slot}") : $"{service}.{task.NodeId}";
    }

    private static TemplateRow Row(Invocation invocation, TaskResponse task, string name, string node, bool truncate)
    {
        var error = task.Error;
        if (truncate)
        {
            error = GoText.Ellipsis(error, MaxErrorRunes);
        }

        var image = task.Container.Image ?? "";
        return new TemplateRow("*task.taskContext")
        {
            ["ID"] = truncate ? GoText.ShortId(task.ID) : task.ID,
            ["Name"] = name,
            ["Image"] = truncate ? ImageName.WithoutDigest(image) : image,
            ["Node"] = node,
            ["DesiredState"] = GoText.Pretty(task.Desired),
            ["CurrentState"] = GoText.Pretty(task.State) + " "
                + PrettyTime.Ago(task.Timestamp, invocation.Context.Time.GetUtcNow()).ToLowerInvariant(),
            ["Error"] = error.Length > 0 ? $"\"{error}\"" : "",
            ["Ports"] = string.Join(',', task.Ports.Select(port =>
                string.Create(CultureInfo.InvariantCulture, $"*:{port.Published}->{port.Target}/{port.Protocol}"))),
        };
    }
}
