using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands;

/// <summary>Our streams on those of a container that there is already: <c>attach</c> and <c>start</c>.</summary>
internal static class ContainerAttach
{
    public static Command Attach => new()
    {
        Use = "attach [OPTIONS] CONTAINER",
        Short = "Attach local standard input, output, and error streams to a running container",
        Flags = ContainerFlags.Attach,
        Run = AttachToRunning,
        AliasPaths = ["container attach", "attach"],
        Complete = ContainerCommands.ContainerNames,
    };

    public static Command Start => new()
    {
        Use = "start [OPTIONS] CONTAINER [CONTAINER...]",
        Short = "Start one or more stopped containers",
        Flags = ContainerFlags.Start,
        AliasPaths = ["container start", "start"],
        Complete = ContainerCommands.AllContainerNames,
        Run = invocation => invocation.Flags.IsSet("attach") || invocation.Flags.IsSet("interactive") ? StartAttached(invocation)
            : Each.Run(invocation, name =>
            {
                invocation.Context.Client.Post($"/containers/{Query.Name(name)}/start");
                return name;
            }),
    };

    /// <summary>Opens the streams of a container.</summary>
    public static ProcessStreams Open(CliContext context, string container, bool tty, DetachKeys keys, bool input = false, bool output = true, bool error = true)
    {
        var query = new Query { ["stream"] = "1" };
        foreach (var (name, isAttached) in new[] { ("stdin", input), ("stdout", output), ("stderr", error) })
        {
            if (isAttached)
            {
                query[name] = "1";
            }
        }

        if (keys.Text.Length > 0)
        {
            query["detachKeys"] = keys.Text;
        }

        return new ProcessStreams(context, context.Client.Hijack($"/containers/{Query.Name(container)}/attach?{query}"), tty, input, keys);
    }

    private static int StartAttached(Invocation invocation)
    {
        if (invocation.Args.Count > 1)
        {
            throw new CliException("you cannot start and attach multiple containers at once");
        }

        var client = invocation.Context.Client;
        var container = client.Get<ContainerDetails>($"/containers/{Query.Name(invocation.Args[0])}/json");
        var id = container.Id;
        var tty = container.Config.Tty;
        var hasInput = invocation.Flags.IsSet("interactive") && container.Config.OpenStdin;
        using var streams = Open(invocation.Context, id, tty, ContainerFlags.DetachKeysOf(invocation), hasInput);
        using var signals = tty ? null : new SignalProxy(client, id);
        using var exit = new ContainerExit(client, id, container.HostConfig.AutoRemove ? "removed" : "next-exit");
        client.Post($"/containers/{id}/start");
        using var terminal = tty && invocation.Context.OutputIsTerminal ? ContainerTerminal.Follow(client, $"/containers/{id}") : null;
        return streams.WaitForEnd() ? exit.Wait() : 0;
    }

    private static int AttachToRunning(Invocation invocation)
    {
        var (flags, client) = (invocation.Flags, invocation.Context.Client);
        var container = client.Get<ContainerDetails>($"/containers/{Query.Name(invocation.Args[0])}/json");
        var id = container.Id;
        CheckState(container);
        var tty = container.Config.Tty;
        if (tty && !flags.IsSet("no-stdin") && !invocation.Context.InputIsTerminal)
        {
            throw new CliException("the input device is not a TTY");
        }

        using var exit = new ContainerExit(client, id);
        var hasInput = !flags.IsSet("no-stdin") && container.Config.OpenStdin;
        using var streams = Open(invocation.Context, id, tty, ContainerFlags.DetachKeysOf(invocation), hasInput);
        // Streams of a container that has ended meanwhile would be those of its next start.
        CheckState(client.Get<ContainerDetails>($"/containers/{id}/json"));
        using var signals = !tty && flags.IsSet("sig-proxy") ? new SignalProxy(client, id) : null;
        using var terminal = tty && invocation.Context.OutputIsTerminal ? ContainerTerminal.FollowAnew(client, $"/containers/{id}") : null;
        return streams.WaitForEnd() ? exit.Wait() : throw new CliException("read escape sequence");
    }

    private static void CheckState(ContainerDetails container)
    {
        var state = container.State;
        var reason = !state.Running ? "You cannot attach to a stopped container, start it first"
            : state.Paused ? "You cannot attach to a paused container, unpause it first"
            : state.Restarting ? "You cannot attach to a restarting container, wait until it is running"
            : null;
        if (reason is not null)
        {
            throw new CliException(reason);
        }
    }
}
