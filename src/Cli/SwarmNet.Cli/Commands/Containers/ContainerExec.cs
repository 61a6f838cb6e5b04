using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Flags;
using SwarmNet.EngineApi;
using SwarmNet.Portable;

namespace SwarmNet.Cli.Commands;

/// <summary><c>exec</c>: a further process in a running container, with its input and output on ours.</summary>
internal static class ContainerExec
{
    public static int Run(Invocation invocation)
    {
        var flags = invocation.Flags;
        var client = invocation.Context.Client;
        var detach = flags.IsSet("detach");
        var tty = flags.IsSet("tty");
        var interactive = flags.IsSet("interactive");
        if (tty && interactive && !invocation.Context.InputIsTerminal)
        {
            throw new CliException("the input device is not a TTY");
        }

        var detachKeys = ContainerFlags.DetachKeysOf(invocation);
        var created = client.Post<CreateContainerResponse>($"/containers/{Query.Name(invocation.Args[0])}/exec", new JsonObject
        {
            ["User"] = flags.Text("user"),
            ["Privileged"] = flags.IsSet("privileged"),
            ["Tty"] = tty,
            ["AttachStdin"] = interactive && !detach,
            ["AttachStdout"] = !detach,
            ["AttachStderr"] = !detach,
            ["DetachKeys"] = detachKeys.Text,
            ["Env"] = new JsonArray([.. ServiceFlagValues.Environment(flags.List("env-file"), flags.List("env")).Select(item => JsonValue.Create(item))]),
            ["WorkingDir"] = flags.Text("workdir"),
            ["Cmd"] = new JsonArray([.. invocation.Args.Skip(1).Select(item => JsonValue.Create(item))]),
        });
        var id = created.ID;
        var start = new JsonObject { ["Detach"] = detach, ["Tty"] = tty };
        if (detach)
        {
            client.Post($"/exec/{id}/start", start);
            return 0;
        }

        using (var streams = new ProcessStreams(invocation.Context, client.Hijack($"/exec/{id}/start", start), tty, interactive, detachKeys))
        using (tty ? ContainerTerminal.Follow(client, $"/exec/{id}") : null)
        {
            if (!streams.WaitForEnd())
            {
                throw new CliException("read escape sequence");
            }
        }

        var exitCode = ExitCodeOf(client, id);
        return exitCode == 0 ? 0 : throw new CliException("", exitCode);
    }

    /// <summary>An engine that does not mark a stream's end shows a cut only here: the process still runs, or is unknown by now.</summary>
    private static int ExitCodeOf(EngineClient client, string id)
    {
        try
        {
            var exec = client.Get<ContainerExecInspectResponse>($"/exec/{id}/json");
            return exec is { Running: false, ExitCode: { } code } ? (int)code : throw new BrokenStreamException();
        }
        catch (EngineException error) when (error.Code == ErrorCode.StreamBroken)
        {
            throw new BrokenStreamException(error);
        }
        catch (Exception error) when (error is EngineException or EngineUnreachableException)
        {
            throw new CliException(
                $"the process's exit code is unknown, so output may be missing and input may not have arrived: {error.Message}",
                CommandRunner.UnknownOutcome);
        }
    }
}
