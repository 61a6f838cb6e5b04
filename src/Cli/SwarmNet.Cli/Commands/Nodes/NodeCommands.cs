using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Features;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Cli.Templates;

namespace SwarmNet.Cli.Commands;

/// <summary><c>swarm node ...</c>.</summary>
internal static class NodeCommands
{
    private const int ChangeAttempts = 5;
    private const string Table = "{{.ID}}{{if .Self}} *{{else}}  {{end}}\t{{.Hostname}}\t{{.Status}}\t{{.Availability}}\t{{.ManagerStatus}}\t{{.EngineVersion}}";

    private static readonly GoType s_type = new("swarm.Node", "ID", "Meta", "Version", "CreatedAt", "UpdatedAt", "Spec", "Description", "Status", "ManagerStatus");

    public static Command Group => new()
    {
        Use = "node",
        Short = "Manage Swarm nodes",
        Commands =
        [
            new Command
            {
                Use = "demote NODE [NODE...]", Short = "Demote one or more nodes from manager in the swarm",
                Run = invocation => ChangeRole(invocation, "worker"), Complete = Hostnames,
            },
            new Command
            {
                Use = "inspect [OPTIONS] self|NODE [NODE...]", Short = "Display detailed information on one or more nodes",
                Flags = ServiceFlags.Inspect, Run = Inspect, Complete = context => Hostnames(context).Append("self"),
            },
            new Command
            {
                Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List nodes in the swarm", Flags = ServiceFlags.Ls, Run = Ls,
                Example = "{0} node ls --filter role=manager",
            },
            new Command
            {
                Use = "promote NODE [NODE...]", Short = "Promote one or more nodes to manager in the swarm",
                Run = invocation => ChangeRole(invocation, "manager"), Complete = Hostnames,
            },
            new Command
            {
                Use = "ps [OPTIONS] [NODE...]", Short = "List tasks running on one or more nodes, defaults to current node", Flags = ServiceFlags.Ps, Run = Ps,
                Complete = Hostnames,
            },
            new Command
            {
                Use = "rm [OPTIONS] NODE [NODE...]", Aliases = ["remove"], Short = "Remove one or more nodes from the swarm",
                Flags = NodeFlags.Rm, Complete = Hostnames,
                Run = invocation => Each.Run(invocation, name =>
                {
                    invocation.Context.Client.Delete($"/nodes/{Query.Escape(name)}{(invocation.Flags.IsSet("force") ? "?force=1" : "")}");
                    return name;
                }),
            },
            new Command
            {
                Use = "update [OPTIONS] NODE", Short = "Update a node", Flags = NodeFlags.Update, Run = Update,
                Example = "{0} node update --availability drain node2\n{0} node update --label-add zone=a node2", Complete = Hostnames,
            },
        ],
    };

    /// <summary>The ID behind <c>self</c>; any other reference as it is.</summary>
    public static string Reference(EngineClient client, string reference)
    {
        if (reference != "self")
        {
            return reference;
        }

        var id = client.Get<EngineInfo>("/info").Swarm.NodeID;
        if (id.Length == 0)
        {
            // Not in a swarm: the refusal of the node list says what to do.
            client.Get("/nodes");
            throw new CliException("node ID not found in /info");
        }

        return id;
    }

    internal static IEnumerable<string> Hostnames(CliContext context) =>
        context.Client.GetAll<EngineNode>("/nodes").Select(node => node.Hostname);

    private static int Ls(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var quiet = invocation.Flags.IsSet("quiet");
        var nodes = client.GetAll<EngineNode>(Filters.FromFlag(invocation.Flags).AppendTo("/nodes"))
            .OrderBy(node => node.Hostname, NaturalOrder.Instance).ToList();
        var self = "";
        TLSInfo? root = null;
        if (nodes.Count > 0 && !quiet)
        {
            var info = client.Get<EngineInfo>("/info").Swarm;
            self = info.NodeID;
            root = info.Cluster?.TLSInfo;
        }

        // The table is Docker's, unless the nodes run different versions of SwarmNet, or have conditions or floating addresses.
        var hasSkew = nodes.Select(node => node.SwarmNet?.Version).Where(version => version?.Length > 0).Distinct().Count() > 1;
        var hasConditions = nodes.Exists(node => node.SwarmNet?.Conditions.Length > 0);
        var hasFloating = nodes.Exists(node => node.SwarmNet?.FloatingAddresses.Length > 0);
        ListFormat.Write(
            invocation,
            ListFormat.Asked(invocation.Flags),
            Table + (hasSkew ? "\t{{.SwarmNetVersion}}" : "") + (hasConditions ? "\t{{.Conditions}}" : "")
                + (hasFloating ? "\t{{.FloatingAddresses}}" : ""),
            new Dictionary<string, string>
            {
                ["ID"] = "ID",
                ["Self"] = "",
                ["Hostname"] = "HOSTNAME",
                ["Status"] = "STATUS",
                ["Availability"] = "AVAILABILITY",
                ["ManagerStatus"] = "MANAGER STATUS",
                ["EngineVersion"] = "ENGINE VERSION",
                ["TLSStatus"] = "TLS STATUS",
                ["SwarmNetVersion"] = "SWARMNET VERSION",
                ["Conditions"] = "CONDITIONS",
                ["FloatingAddresses"] = "FLOATING ADDRESSES",
            },
            nodes.Select(node => Row(node, self, root)));
        return 0;
    }

    private static TemplateRow Row(EngineNode node, string self, TLSInfo? root)
    {
        var tls = node.Description?.TLSInfo;
        return new TemplateRow("*node.nodeContext")
        {
            ["ID"] = node.ID,
            ["Self"] = node.ID == self,
            ["Hostname"] = node.Hostname,
            ["Status"] = GoText.Pretty(node.State),
            ["Availability"] = GoText.Pretty(node.Availability),
            ["ManagerStatus"] = node.IsLeader ? "Leader" : GoText.Pretty(node.Reachability),
            ["EngineVersion"] = node.EngineVersion,
            ["TLSStatus"] = root is null || tls is null ? "Unknown"
                : tls.TrustRoot == root.TrustRoot && tls.HasIssuerOf(root) ? "Ready" : "Needs Rotation",
            ["SwarmNetVersion"] = node.SwarmNet?.Version ?? "",
            ["Conditions"] = node.SwarmNet?.Conditions ?? "",
            ["FloatingAddresses"] = node.SwarmNet?.FloatingAddresses ?? "",
            NotInJson = { "SwarmNetVersion", "Conditions", "FloatingAddresses" },
        };
    }

    private static int Inspect(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var pretty = InspectFormat.IsPretty(invocation);
        byte[] Fetch(string name) => client.GetBytes($"/nodes/{Query.Escape(Reference(client, name))}");
        if (!pretty)
        {
            return InspectFormat.Write(invocation, invocation.Args, s_type, Fetch);
        }

        return Each.Run(invocation, name =>
        {
            NodePretty.Write(invocation.Out, Json.Parse(Fetch(name)).Read<EngineNode>());
            return null;
        });
    }

    private static int Ps(Invocation invocation)
    {
        var client = invocation.Context.Client;
        var errors = new List<string>();
        var tasks = new List<TaskResponse>();
        foreach (var name in invocation.Args.Count == 0 ? ["self"] : invocation.Args)
        {
            try
            {
                var node = client.Get<EngineNode>($"/nodes/{Query.Escape(Reference(client, name))}");
                tasks.AddRange(client.GetAll<TaskResponse>(Filters.FromFlag(invocation.Flags).Add("node", node.ID).AppendTo("/tasks")));
            }
            catch (EngineException error)
            {
                errors.Add(CommandRunner.Describe(error));
            }
        }

        if (errors.Count == 0 || tasks.Count > 0)
        {
            TaskList.Write(invocation, tasks);
        }

        return errors.Count == 0 ? 0 : throw new CliException(string.Join('\n', errors));
    }

    private static int Update(Invocation invocation)
    {
        var flags = invocation.Flags;
        if (flags.Text("availability").Equals("drain", StringComparison.OrdinalIgnoreCase))
        {
            Features.Volumes.ClusterVolumeCommands.WarnOfDrain(invocation.Context, invocation.Args[0]);
        }

        var drain = flags.Text("availability").Equals("drain", StringComparison.OrdinalIgnoreCase) && !flags.IsSet("detach") ? new DrainProgress(invocation.Context, invocation.Args[0]) : null;
        Change(invocation, invocation.Args[0], spec =>
        {
            if (flags.Changed("role"))
            {
                spec.Role = flags.Text("role").ToLowerInvariant();
            }

            if (flags.Changed("availability"))
            {
                spec.Availability = flags.Text("availability").ToLowerInvariant();
            }

            var labels = spec.Labels ??= new Dictionary<string, string>();
            foreach (var label in flags.List("label-add"))
            {
                labels[KeyValue.Cut(label, out var value)] = value ?? "";
            }

            foreach (var key in flags.List("label-rm"))
            {
                if (!labels.Remove(key))
                {
                    throw new CliException($"key {key} doesn't exist in node's labels");
                }
            }

            return true;
        });
        LabelFlag.WarnOfNodeLabels(invocation, flags.List("label-add"));
        invocation.Out.WriteLine(invocation.Args[0]);
        if (drain?.Wait() == true)
        {
            Features.Volumes.ClusterVolumeCommands.AwaitMoves(invocation.Context, invocation.Args[0]);
            Projects.UnseenSites.Warn(invocation.Context);
        }

        return 0;
    }

    private static int ChangeRole(Invocation invocation, string role)
    {
        foreach (var name in invocation.Args)
        {
            // The message for a node that has the role already carries its ID, as Docker's does.
            var id = Change(invocation, name, spec =>
            {
                var changes = spec.Role != role;
                spec.Role = role;
                return changes;
            });
            invocation.Out.WriteLine(id is not null ? $"Node {id} is already a {role}."
                : role == "manager" ? $"Node {name} promoted to a manager in the swarm." : $"Manager {name} demoted in the swarm.");
        }

        return 0;
    }

    /// <summary>
    /// Updates a node's spec; null, or the node's ID when there was nothing to change. Managers write to nodes at any time (who leads, who can be
    /// reached): what came in between makes it read the node again.
    /// </summary>
    private static string? Change(Invocation invocation, string name, Func<NodeUpdateParameters, bool> change)
    {
        var client = invocation.Context.Client;
        for (var attempt = 1; ; attempt++)
        {
            var node = client.Get<EngineNode>($"/nodes/{Query.Escape(name)}");
            var changes = false;
            var spec = SpecEdit.Change(node.Answer.RawSpec(), EngineJson.Default.NodeUpdateParameters, spec => changes = change(spec));
            if (!changes)
            {
                return node.ID;
            }

            try
            {
                client.Post($"/nodes/{node.ID}/update?version={node.VersionIndex}", spec);
                return null;
            }
            catch (EngineException error) when (attempt < ChangeAttempts && error.Message.EndsWith("update out of sequence", StringComparison.Ordinal))
            {
            }
        }
    }
}
