using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands.Reach;

/// <summary>Lists that a manager gathers from many nodes.</summary>
internal static class ClusterList
{
    /// <summary>Lists the <c>containers</c> or <c>images</c> of this node, or with <c>--cluster</c> of all; the exit code.</summary>
    public static int Show(Invocation invocation, string kind, string query, string table, Dictionary<string, string> headers, Func<Json, IEnumerable<TemplateRow>> rows)
    {
        var (client, format) = (invocation.Context.Client, ListFormat.Asked(invocation.Flags));
        if (invocation.Flags.IsSet("cluster"))
        {
            return Write(invocation, Ask(() => client.Get($"/swarmnet/cluster/{kind}{query}")), format, table, headers, rows);
        }

        ListFormat.Write(invocation, format, table, headers, client.Get($"/{kind}/json{query}").Items().SelectMany(rows));
        return 0;
    }

    /// <summary>Makes a request that a stock engine does not know.</summary>
    public static Json Ask(Func<Json> request)
    {
        try
        {
            return request();
        }
        catch (EngineException error) when (error is { Status: 404, Message: "page not found" })
        {
            throw new CliException("this engine cannot ask other nodes: that needs a SwarmNet manager of this version");
        }
    }

    /// <summary>Writes the items with their node in front, and names the nodes that are missing; the exit code, 1 if any is.</summary>
    public static int Write(Invocation invocation, Json answer, string format, string table, Dictionary<string, string> headers, Func<Json, IEnumerable<TemplateRow>> rows)
    {
        var all = answer.Items("Items").OrderBy(item => item.Text("Node"), NaturalOrder.Instance).SelectMany(item => rows(item).Select(row =>
        {
            row["Node"] = item.Text("Node");
            return row;
        }));
        ListFormat.Write(invocation, format, "{{.Node}}\t" + table, new Dictionary<string, string>(headers) { ["Node"] = "NODE" }, all);
        invocation.Out.Flush();
        var missing = answer.Items("Missing");
        foreach (var (node, reason) in missing.Select(entry => ($"node {entry.Text("Node")}", entry.Text("Reason"))))
        {
            invocation.Error.WriteLine(reason.StartsWith(node + " ", StringComparison.Ordinal) ? reason : $"{node}: {reason}");
        }

        return missing.Count > 0 ? 1 : 0;
    }
}
