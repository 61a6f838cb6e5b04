using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Specs;

namespace SwarmNet.Cli.Commands;

/// <summary>Changes to containers that there are: <c>restart</c>, <c>pause</c>, <c>unpause</c>, <c>rename</c>, <c>update</c>, <c>prune</c>.</summary>
internal static class ContainerChange
{
    public static Command Restart => new()
    {
        Use = "restart [OPTIONS] CONTAINER [CONTAINER...]",
        Short = "Restart one or more containers",
        Flags = ContainerFlags.Stop,
        AliasPaths = ["container restart", "restart"],
        Complete = ContainerCommands.AllContainerNames,
        Run = invocation => ContainerCommands.PostStop(invocation, "restart"),
    };

    public static Command Pause => OfState("pause", "Pause all processes within one or more containers");

    public static Command Unpause => OfState("unpause", "Unpause all processes within one or more containers");

    public static Command Rename => new()
    {
        Use = "rename CONTAINER NEW_NAME",
        Short = "Rename a container",
        AliasPaths = ["container rename", "rename"],
        Complete = ContainerCommands.AllContainerNames,
        Run = invocation =>
        {
            invocation.Context.Client.Post($"/containers/{Query.Name(invocation.Args[0])}/rename?name={Query.Escape(invocation.Args[1])}");
            return 0;
        },
    };

    public static Command Update => new()
    {
        Use = "update [OPTIONS] CONTAINER [CONTAINER...]",
        Short = "Update configuration of one or more containers",
        Flags = ContainerFlags.Update,
        Complete = ContainerCommands.AllContainerNames,
        Run = UpdateContainers,
    };

    public static Command Prune => new()
    {
        Use = "prune [OPTIONS]",
        Short = "Remove all stopped containers",
        Flags = ContainerFlags.Prune,
        Run = RemoveStopped,
    };

    private static Command OfState(string name, string text) => new()
    {
        Use = $"{name} CONTAINER [CONTAINER...]",
        Short = text,
        AliasPaths = [$"container {name}", name],
        Complete = ContainerCommands.ContainerNames,
        Run = invocation => Each.Run(invocation, container =>
        {
            invocation.Context.Client.Post($"/containers/{Query.Name(container)}/{name}");
            return container;
        }),
    };

    private static int UpdateContainers(Invocation invocation)
    {
        var body = ContainerResources.Build(invocation.Flags).With("RestartPolicy", ContainerHostConfig.RestartPolicy(invocation.Flags.Text("restart")));
        if (body.Count == 0)
        {
            throw new CliException("you must provide one or more flags when using this command");
        }

        return Each.Run(invocation, name =>
        {
            var answer = invocation.Context.Client.Post<CreateContainerResponse>($"/containers/{Query.Name(name)}/update", body);
            return string.Join('\n', (answer.Warnings ?? []).Prepend(name));
        });
    }

    private static int RemoveStopped(Invocation invocation) => Pruning.Run(invocation, "container", "all stopped containers", Filters.FromFlag(invocation.Flags));
}
