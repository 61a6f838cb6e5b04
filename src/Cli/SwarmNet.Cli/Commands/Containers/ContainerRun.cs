using System.Net;
using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.Cli.Systems;

namespace SwarmNet.Cli.Commands;

/// <summary>New containers: <c>run</c> and <c>create</c>.</summary>
internal static class ContainerRun
{
    public static Command Run => new()
    {
        Use = "run [OPTIONS] IMAGE [COMMAND] [ARG...]",
        Short = "Create and run a new container from an image",
        Interspersed = false,
        Flags = CreationFlags.Run,
        Run = RunContainer,
        AliasPaths = ["container run", "run"],
        Complete = ImageCommands.ImageNames,
    };

    public static Command Create => new()
    {
        Use = "create [OPTIONS] IMAGE [COMMAND] [ARG...]",
        Short = "Create a new container",
        Interspersed = false,
        Flags = CreationFlags.Create,
        AliasPaths = ["container create", "create"],
        Complete = ImageCommands.ImageNames,
        Run = invocation =>
        {
            invocation.Out.WriteLine(CreateContainer(invocation, Body(invocation)));
            return 0;
        },
    };

    private static int RunContainer(Invocation invocation)
    {
        var (flags, context) = (invocation.Flags, invocation.Context);
        var body = Body(invocation);
        var detached = flags.IsSet("detach");
        if (detached)
        {
            if (flags.List("attach").Count > 0)
            {
                throw new CliException("conflicting options: cannot specify both --attach and --detach");
            }

            foreach (var stream in (ReadOnlySpan<string>)["AttachStdin", "AttachStdout", "AttachStderr", "StdinOnce"])
            {
                body[stream] = false;
            }
        }

        var input = (bool)body["AttachStdin"]!;
        var tty = flags.IsSet("tty");
        if (tty && input && !context.InputIsTerminal)
        {
            throw new CliException("the input device is not a TTY");
        }

        try
        {
            var id = CreateContainer(invocation, body);
            if (!detached)
            {
                return RunAttached(invocation, id, body, tty, input);
            }

            // Also said of one that does not start: it is there.
            invocation.Out.WriteLine(id);
            context.Client.Post($"/containers/{id}/start");
            return 0;
        }
        catch (EngineException error)
        {
            throw Failure(invocation, CommandRunner.Describe(error), ExitCode(error.Message));
        }
    }

    private static int RunAttached(Invocation invocation, string id, JsonObject body, bool tty, bool input)
    {
        var client = invocation.Context.Client;
        var isRemoved = invocation.Flags.IsSet("rm");
        var keys = ContainerFlags.DetachKeysOf(invocation);
        // Attached and waited for before it starts: nothing that it says is lost, and no end is too early.
        using var streams = ContainerAttach.Open(invocation.Context, id, tty, keys, input, (bool)body["AttachStdout"]!, (bool)body["AttachStderr"]!);
        using var signals = invocation.Flags.IsSet("sig-proxy") ? new SignalProxy(client, id) : null;
        using var exit = new ContainerExit(client, id, isRemoved ? "removed" : "next-exit");
        try
        {
            client.Post($"/containers/{id}/start");
        }
        catch (EngineException) when (isRemoved)
        {
            exit.Wait();
            throw;
        }

        using var terminal = tty && invocation.Context.OutputIsTerminal ? ContainerTerminal.Follow(client, $"/containers/{id}") : null;
        return streams.WaitForEnd() ? exit.Wait() : 0;
    }

    /// <summary>Everything that can be refused here is refused before the engine is asked for anything.</summary>
    private static JsonObject Body(Invocation invocation)
    {
        try
        {
            var pull = invocation.Flags.Text("pull");
            return pull is "always" or "missing" or "never" or ""
                ? ContainerCreation.Body(invocation.Context, invocation.Flags, invocation.Args)
                : throw new FormatException($"""invalid pull option: '{pull}': must be one of "always", "missing" or "never" """.TrimEnd());
        }
        catch (Exception error) when (error is FormatException or CliException)
        {
            throw Failure(invocation, error.Message, 125);
        }
    }

    private static string CreateContainer(Invocation invocation, JsonObject body)
    {
        var (flags, client) = (invocation.Flags, invocation.Context.Client);
        using var file = ContainerIdFile.Open(flags.Text("cidfile"));
        var query = new Query();
        foreach (var name in (ReadOnlySpan<string>)["name", "platform"])
        {
            if (flags.Text(name).Length > 0)
            {
                query[name] = flags.Text(name);
            }
        }

        if (invocation.Context.OutputIsTerminal && flags.IsSet("tty"))
        {
            var size = Terminal.Current.Size;
            body["HostConfig"]!["ConsoleSize"] = new JsonArray(size.Rows, size.Columns);
        }

        if (flags.Text("pull") == "always")
        {
            Pull(invocation);
        }

        CreateContainerResponse created;
        try
        {
            created = Post();
        }
        catch (EngineException error) when (error.Status == (int)HttpStatusCode.NotFound && flags.Text("pull") is "missing" or "")
        {
            if (!flags.IsSet("quiet"))
            {
                invocation.Error.WriteLine($"Unable to find image '{ImageName.WithTag(invocation.Args[0])}' locally");
            }

            Pull(invocation);
            created = Post();
        }

        var loopback = flags.List("dns").Where(server => IPAddress.IsLoopback(IPAddress.Parse(server))).Take(1).Select(server => $"Localhost DNS ({server}) may fail in containers.");
        foreach (var warning in (created.Warnings ?? []).Concat(loopback))
        {
            invocation.Error.WriteLine($"WARNING: {warning}");
        }

        file?.Write(created.ID);
        return created.ID;

        CreateContainerResponse Post() =>
            client.Post<CreateContainerResponse>($"/containers/create{(query.Count > 0 ? "?" + query : "")}", body);
    }

    /// <summary>Standard output is for the container alone.</summary>
    private static void Pull(Invocation invocation) =>
        ImagePull.Run(invocation.Context, ImageName.WithTag(invocation.Args[0]), invocation.Flags.Text("platform"), invocation.Error, invocation.Flags.IsSet("quiet"));

    private static CliException Failure(Invocation invocation, string message, int exitCode)
    {
        var program = invocation.Context.ProgramName;
        return new CliException($"{program}: {message}\n\nRun '{program} {invocation.Command.Name} --help' for more information", exitCode);
    }

    /// <summary>As shells: 127 for a program that is not there, 126 for one that cannot be run.</summary>
    private static int ExitCode(string message) =>
        message.Contains("executable file not found", StringComparison.Ordinal) || message.Contains("no such file or directory", StringComparison.Ordinal) ? 127
        : message.Contains("permission denied", StringComparison.Ordinal) || message.Contains("is a directory", StringComparison.Ordinal) ? 126
        : 125;
}
