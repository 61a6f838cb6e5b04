using System.Globalization;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Templates;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary><c>swarm stack ...</c>.</summary>
internal static class StackCommands
{
    /// <summary>The group, with the commands that build on deployments.</summary>
    public static Command GroupWith(Command backup, Command restore, Command rollback) => new()
    {
        Use = "stack",
        Short = "Manage Swarm stacks",
        Commands =
        [
            new Command
            {
                Use = "config [OPTIONS]", Short = "Outputs the final config file, after doing merges and interpolations",
                Flags = StackFlags.Config, Run = StackFiles.Config,
            },
            new Command
            {
                Use = "deploy [OPTIONS] [STACK]", Aliases = ["up"], Short = "Deploy a new stack or update an existing stack",
                Flags = StackFlags.Deploy, Run = StackDeploy.Run, Complete = StackNames,
                Example = "{0} stack deploy -c compose.yaml -c production.yaml shop\n{0} stack deploy --file hello-world.dab hello-world",
            },
            new Command
            {
                Use = "export STACK", Short = "Write a running stack as a Compose file", Run = StackExport.Run, Complete = StackNames,
            },
            new Command
            {
                Use = "plan [OPTIONS] [STACK]", Short = "Show what deploying would change",
                Long = "Show what deploying would change\n\nThe exit code is 0 without changes, 2 with, and 1 when something would be refused.",
                Flags = StackFlags.Plan, Run = StackDeploy.Plan, Complete = StackNames,
                Example = "{0} stack plan -c compose.yaml -o shop.plan shop\n{0} stack deploy --plan shop.plan",
            },
            backup,
            restore,
            StackHistory.History,
            rollback,
            new Command { Use = "ls [OPTIONS]", Aliases = ["list"], Short = "List stacks", Flags = StackFlags.Ls, Run = Ls },
            new Command
            {
                Use = "ps [OPTIONS] STACK", Short = "List the tasks in the stack",
                Flags = StackFlags.Ps, Run = Ps, Complete = StackNames, Example = "{0} stack ps --no-trunc --filter desired-state=running shop",
            },
            new Command
            {
                Use = "rm [OPTIONS] STACK [STACK...]", Aliases = ["remove", "down"], Short = "Remove one or more stacks",
                Long = "Remove one or more stacks\n\nWaits until their tasks have stopped and their names are free. Volumes stay.",
                Flags = StackFlags.Rm, Run = StackRemoval.Run, Complete = StackNames,
            },
            new Command
            {
                Use = "services [OPTIONS] STACK", Short = "List the services in the stack",
                Flags = ServiceFlags.Ls, Run = Services, Complete = StackNames,
            },
        ],
    };

    public static IEnumerable<string> StackNames(CliContext context) => Stacks(context).Select(stack => stack.Key);

    private static IEnumerable<IGrouping<string, EngineService>> Stacks(CliContext context) =>
        context.Client.GetAll<EngineService>(new Filters().Add("label", StackLabels.Namespace).AppendTo("/services"))
            .GroupBy(service => service.Labels.ValueOf(StackLabels.Namespace)).OrderBy(stack => stack.Key, NaturalOrder.Instance);

    private static int Ls(Invocation invocation)
    {
        var headers = ListFormat.Titles("Name,Services");
        var rows = Stacks(invocation.Context).Select(stack =>
            new TemplateRow("*formatter.stackContext") { ["Name"] = stack.Key, ["Services"] = stack.Count().ToString(CultureInfo.InvariantCulture) });
        ListFormat.Write(invocation, invocation.Flags.Text("format"), "{{.Name}}\t{{.Services}}", headers, rows);
        return 0;
    }

    private static int Ps(Invocation invocation)
    {
        var stack = invocation.Args[0];
        var tasks = invocation.Context.Client.GetAll<TaskResponse>(Filters.FromFlag(invocation.Flags).InStack(stack).AppendTo("/tasks"));
        TaskList.Write(invocation, tasks.Count > 0 ? tasks : throw new CliException($"nothing found in stack: {stack}"));
        return 0;
    }

    private static int Services(Invocation invocation)
    {
        var stack = invocation.Args[0];
        if (ServiceList.Find(invocation, Filters.FromFlag(invocation.Flags).InStack(stack)) is { Count: > 0 } services)
        {
            return ServiceList.Write(invocation, services);
        }

        invocation.Error.WriteLine($"Nothing found in stack: {stack}");
        return 0;
    }
}
