using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.EngineApi;

namespace SwarmNet.Cli.Commands.Reach;

/// <summary>Lists that a manager gathers from many nodes.</summary>
internal static class ClusterList
{
    /// <summary>Lists the objects at Docker's path, or with <c>--cluster</c> those of all nodes; the exit code.</summary>
    public static int Show<T>(
        Invocation invocation, string path, Call call, string query, string table, Dictionary<string, string> headers,
        Func<T, IEnumerable<TemplateRow>> rows)
        where T : IOfNode
    {
        var (client, format) = (invocation.Context.Client, ListFormat.Asked(invocation.Flags));
        if (invocation.Flags.IsSet("cluster"))
        {
            return Write(invocation, Ask(() => client.Get<Gathered<T>>(call.Pattern + query)), format, table, headers, rows);
        }

        ListFormat.Write(invocation, format, table, headers, client.GetAll<T>(path + query).SelectMany(rows));
        return 0;
    }

    /// <summary>Makes a request that a stock engine does not know.</summary>
    public static T Ask<T>(Func<T> request)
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
    public static int Write<T>(
        Invocation invocation, Gathered<T> answer, string format, string table, Dictionary<string, string> headers,
        Func<T, IEnumerable<TemplateRow>> rows)
        where T : IOfNode
    {
        var all = answer.Items.OrderBy(item => item.Node, NaturalOrder.Instance).SelectMany(item => rows(item).Select(row =>
        {
            row["Node"] = item.Node;
            return row;
        }));
        ListFormat.Write(invocation, format, "{{.Node}}\t" + table, new Dictionary<string, string>(headers) { ["Node"] = "NODE" }, all);
        invocation.Out.Flush();
        var missing = answer.Missing;
        foreach (var (node, reason) in missing.Select(entry => ($"node {entry.Node}", entry.Reason)))
        {
            invocation.Error.WriteLine(reason.StartsWith(node + " ", StringComparison.Ordinal) ? reason : $"{node}: {reason}");
        }

        return missing.Count > 0 ? 1 : 0;
    }
}
