using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.Diagnostics.Traffic;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Features.Policy;

/// <summary><c>swarm network update</c>, <c>swarm stack audit</c> and <c>swarm stack policy</c>.</summary>
internal sealed class PolicyCommands : CliFeature
{
    protected override Command Amend(string path, Command command) => path switch
    {
        "network" => command.With(new Command
        {
            Use = "update [OPTIONS] NETWORK",
            Short = "Change the isolation of an overlay network",
            Example = "{0} network update --dry-run --isolate deny proxy\n{0} network update --accept-from edge_proxy proxy\n"
                + "{0} network update --isolate \"\" proxy",
            Flags = flags =>
            {
                LabelFlag.Declare(LabelFlag.OfNetwork, flags);
                flags.Bool("dry-run", "", "Show what would be cut or stopped and change nothing (exit code 2 if anything would change)");
            },
            Complete = NetworkCommands.NetworkNames,
            Run = NetworkUpdate.Run,
        }),
        "stack" => command.With(
            new Command
            {
                Use = "audit STACK",
                Short = "Count all connections of a stack, to print its network policy later",
                Long = "Count all connections of a stack, to print its network policy later.\n\nNothing is denied, and no task restarts. "
                    + "Services whose policy is enforced are left as they are. Deploying the output of \"stack policy\" ends the audit.",
                Complete = StackCommands.StackNames,
                Run = StackAudit.Run,
            },
            new Command
            {
                Use = "policy [OPTIONS] STACK",
                Short = "Print the network policy that a stack's observed traffic needs",
                Long = "Print the network policy that a stack's observed traffic needs.\n\nThe output is a Compose file to merge with the "
                    + "stack's own. It covers what has been counted since \"stack audit\", and repeats the rules "
                    + "that are enforced already.",
                Example = "{0} stack policy shop > policy.yml\n{0} stack deploy -c shop.yml -c policy.yml shop",
                Flags = flags =>
                    flags.AddText("file-version", "The \"version\" of the stack's own file, which the Docker CLI wants in both"),
                Complete = StackCommands.StackNames,
                Run = Print,
            }),
        _ => command,
    };

    private static int Print(Invocation invocation)
    {
        var (client, stack, version) =
            (invocation.Context.Client, StackLabel.Checked(invocation.Args[0]), invocation.Flags.Text("file-version"));
        if (version.Length > 0 && (version[0] is not ('2' or '3') || !version.All(c => char.IsAsciiDigit(c) || c == '.')))
        {
            throw new CliException("--file-version takes a version of the Compose format, such as 3.8");
        }

        var networks = client.GetAll<NetworkResponse>("/networks");
        var services = client.Get("/services?status=true").Items().ConvertAll(service => new StackService(service, networks));
        if (!services.Exists(service => service.IsOf(stack)))
        {
            throw new CliException($"nothing found in stack: {stack}");
        }

        var tasks = client.GetAll<TaskResponse>(new Filters().Add("label", $"{KnownLabels.PolicyMode}=audit").AppendTo("/tasks"));
        var observed = new ObservedPolicy(stack, services, tasks, client.Call(TrafficCalls.OfSwarm));
        var policy = observed.ToCompose();
        observed.Warnings.ForEach(warning => invocation.Error.WriteLine($"warning: {warning}"));
        invocation.Out.Write((version.Length > 0 ? $"version: \"{version}\"\n" : "")
            + (policy ?? throw new CliException(
                $"no traffic of the stack has been audited: run \"swarm stack audit {stack}\", and let it work")));
        return 0;
    }
}
