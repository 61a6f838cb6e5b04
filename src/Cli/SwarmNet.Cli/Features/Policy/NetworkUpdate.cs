using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Policy;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary><c>swarm network update</c>.</summary>
internal static class NetworkUpdate
{
    public static int Run(Invocation invocation)
    {
        var (client, flags) = (invocation.Context.Client, invocation.Flags);
        if (!LabelFlag.OfNetwork.Any(flag => flags.Changed(flag.Name)))
        {
            throw new CliException(
                "nothing to update: give --isolate deny, --isolate audit, --accept-from, or --isolate \"\" to open the network");
        }

        var answered = client.Get($"/networks/{Query.Escape(invocation.Args[0])}?scope=swarm&requested=true");
        var network = answered.Read<NetworkResponse>();
        var (stored, clients) = (network.Labels?.ToDictionary() ?? [], KnownLabels.AcceptFrom);
        var labels = LabelFlag.Apply(LabelFlag.OfNetwork, flags, new Dictionary<string, string>(stored))!;
        var changesClients = clients.TextIn(labels) != clients.TextIn(stored);
        if (changesClients)
        {
            // Only an empty value removes it.
            labels.TryAdd(clients.Name, "");
        }

        if (flags.IsSet("dry-run"))
        {
            var body = answered.ToNode();
            body["Labels"] = new JsonObject(labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value)));
            return PlanText.Report(invocation.Context, LeaderPlan.Ask(client, new() { Networks = [SpecParts.ElementOf(body)] }), "");
        }

        var intended = LabelFlag.OfNetwork.Where(flag => flag.Label.IsProtection && flags.Changed(flag.Name)).Select(flag => flag.Label);
        var target = new NetworkTarget(network.ID, Intended: string.Join(',', intended).OrNull());
        client.Call(PolicyCalls.UpdateNetwork, target, new() { Labels = labels.ToDictionary() })
            .Warnings.ForEach(warning => invocation.Error.WriteLine($"warning: {warning}"));
        if (KnownLabels.Isolate.TextIn(labels) is null && clients.TextIn(labels) is { Length: > 0 } && !changesClients)
        {
            invocation.Error.WriteLine("warning: the network stays isolated, because it names its clients: --accept-from \"\" opens it");
        }

        invocation.Out.WriteLine(invocation.Args[0]);
        return 0;
    }
}
