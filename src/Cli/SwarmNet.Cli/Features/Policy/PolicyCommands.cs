using System.Text.Json.Nodes;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary><c>swarm network update</c> and <c>swarm stack policy</c>.</summary>
internal sealed class PolicyCommands : CliFeature
{
    protected override Command Amend(string path, Command command) => path switch
    {
        "network" => command.With(new Command
        {
            Use = "update [OPTIONS] NETWORK",
            Short = "Change the isolation of an overlay network",
            Example = "{0} network update --isolate deny proxy\n{0} network update --isolate \"\" proxy",
            Flags = flags => LabelFlag.Declare(LabelFlag.OfNetwork, flags),
            Complete = NetworkCommands.NetworkNames,
            Run = Update,
        }),
        "stack" => command.With(new Command
        {
            Use = "policy STACK",
            Short = "Print the network policy that a stack's observed traffic needs",
            Long = "Print the network policy that a stack's observed traffic needs.\n\nThe output is a Compose file to merge with the stack's own. "
                + "It covers the connections of the last minutes, and all that audit mode has counted.",
            Example = "{0} stack policy shop > policy.yml\n{0} stack deploy -c shop.yml -c policy.yml shop",
            Complete = StackCommands.StackNames,
            Run = Print,
        }),
        _ => command,
    };

    private static int Update(Invocation invocation)
    {
        if (!invocation.Flags.Changed(KnownLabels.Isolate.Flag!))
        {
            throw new CliException("nothing to update: give --isolate deny, --isolate audit, or --isolate \"\" to open the network");
        }

        var labels = LabelFlag.Apply(LabelFlag.OfNetwork, invocation.Flags, null)!;
        var body = new JsonObject { ["Labels"] = new JsonObject(labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value))) };
        invocation.Context.Client.Post($"/networks/{Query.Escape(invocation.Args[0])}/update", body);
        invocation.Out.WriteLine(invocation.Args[0]);
        return 0;
    }

    private static int Print(Invocation invocation)
    {
        var (client, stack) = (invocation.Context.Client, StackLabel.Checked(invocation.Args[0]));
        var observed = new ObservedPolicy(stack, client.Get("/services").Items(), client.Get("/swarmnet/traffic"));
        invocation.Out.Write(observed.ToCompose() ?? throw new CliException($"nothing found in stack: {stack}"));
        observed.Warnings.ForEach(warning => invocation.Error.WriteLine($"warning: {warning}"));
        return 0;
    }
}
