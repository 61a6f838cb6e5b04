using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Specs;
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

        var body = answered.ToNode();
        body["Labels"] = new JsonObject(labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value)));
        if (flags.IsSet("dry-run"))
        {
            return PlanText.Report(invocation.Context, PlanCall.Send(client, new() { ["Networks"] = new JsonArray(body) }), "");
        }

        var answer =
            client.Post($"/networks/{network.ID}/update?{LabelFlag.Intended(LabelFlag.OfNetwork, flags)}".TrimEnd('&'), body);
        answer.Read<ServiceCreateResponse>().Warnings?.ToList().ForEach(warning => invocation.Error.WriteLine($"warning: {warning}"));
        if (KnownLabels.Isolate.TextIn(labels) is null && clients.TextIn(labels) is { Length: > 0 } && !changesClients)
        {
            invocation.Error.WriteLine("warning: the network stays isolated, because it names its clients: --accept-from \"\" opens it");
        }

        invocation.Out.WriteLine(invocation.Args[0]);
        return 0;
    }
}
