using System.Collections.Concurrent;
using System.Security.Cryptography;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.EngineApi.Streams;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Further processes in running containers: made, started on a hijacked connection, asked about afterwards.</summary>
internal sealed class ExecRoutes(IContainerEngine? engine, LocalEvents events)
{
    // Finished ones are kept for the exit code, and a client that never starts one must not fill the memory.
    private const int Kept = 512;

    private readonly ConcurrentDictionary<string, ExecSession> sessions = new();
    private readonly ConcurrentQueue<string> order = new();

    public IEnumerable<ApiRoute> All =>
    [
        new("POST", "/containers/{id}/exec", CreateAsync),
        new("POST", "/exec/{id}/start", StartAsync),
        new("POST", "/exec/{id}/resize", ResizeAsync),
        new("GET", "/exec/{id}/json", InspectAsync),
    ];

    /// <summary>The execs of a container's current run that have not finished.</summary>
    public List<string> IdsOf(ContainerRecord container) =>
        [.. sessions.Values.Where(s => !s.IsFinished && container.IsRunning && IsSameRun(s.Container, container)).Select(s => s.Id)];

    private static bool IsSameRun(ContainerRecord one, ContainerRecord other) => one.Id == other.Id && one.StartedAt == other.StartedAt;

    private static void CheckRunning(ContainerRecord container, string name)
    {
        if (container.State != ContainerState.Running)
        {
            throw new ApiException(409, container.State switch
            {
                ContainerState.Paused => $"Container {name} is paused, unpause the container before exec",
                ContainerState.Restarting => $"Container {container.Id} is restarting, wait until the container is running",
                _ => $"container {container.Id} is not running",
            });
        }
    }

    private async Task CreateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("ExecOptions");
        var container = ContainerRoutes.Find(engine, request);
        CheckRunning(container, request["id"]);
        var wanted = new ExecRequest(body.Strings("Cmd"))
        {
            Environment = body.Strings("Env"),
            WorkingFolder = body.String("WorkingDir"),
            User = body.String("User"),
            HasTerminal = body.Bool("Tty"),
            ConsoleSize = body.Size("ConsoleSize"),
            HasInput = body.Bool("AttachStdin"),
            IsPrivileged = body.Bool("Privileged"),
        };
        if (wanted.Command.Count == 0)
        {
            throw new ApiException(400, "No exec command specified");
        }

        // Docker's client shows only the status of a refused start, and not its message.
        engine!.CheckExec(container.Id, wanted);
        var keys = body.String("DetachKeys");
        _ = AttachRoutes.Keys(keys, hasTerminal: true);
        var id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
        sessions[id] = new ExecSession(id, container, wanted, body.Bool("AttachStdout"), body.Bool("AttachStderr"), keys);
        events.Container($"exec_create: {sessions[id].CommandLine}", container, ("execID", id));
        order.Enqueue(id);
        Forget();
        await request.WriteJsonAsync(201, json =>
        {
            json.WriteStartObject();
            json.WriteString("Id", id);
            json.WriteEndObject();
        });
    }

    private async Task StartAsync(ApiRequest request)
    {
        var body = request.HasBody ? await request.ReadObjectAsync("ExecStartOptions") : Json.GoObject.Empty;
        var session = Find(request);
        var container = engine!.List().FirstOrDefault(c => c.IsRunning && IsSameRun(c, session.Container))
            ?? throw new ApiException(404, $"No such exec instance: {session.Id}");
        CheckRunning(container, container.Id);
        var wanted = body.Size("ConsoleSize") is { Count: 2 } size ? session.Request with { ConsoleSize = size } : session.Request;
        wanted = wanted with { DiscardsOutput = body.Bool("Detach") };
        if (!session.TryClaim())
        {
            throw new ApiException(409, $"exec instance {session.Id} has been started already");
        }

        events.Container($"exec_start: {session.CommandLine}", container, ("execID", session.Id));
        var process = session.Process = await LaunchAsync(session, wanted, request.Aborted);
        session.Pid = process.Pid;
        if (process.Pid == 0 && body.Bool("Detach"))
        {
            // Nobody will read why it could not be started.
            using var reader = new StreamReader(process.Error ?? process.Output);
            var reason = await reader.ReadToEndAsync(request.Aborted);
            await FinishAsync(session, process);
            throw new ApiException(400, reason.Trim());
        }

        HijackedClient taken;
        try
        {
            if (session.Request is { HasInput: false, HasTerminal: false })
            {
                // Nobody will write: it reads end of file instead of waiting for ever.
                await process.EndInputAsync();
            }

            if (body.Bool("Detach"))
            {
                _ = AttachPump.DiscardAsync(process.Output);
                _ = AttachPump.DiscardAsync(process.Error ?? Stream.Null);
                _ = FinishAsync(session, process);
                await request.WriteEmptyAsync(200);
                return;
            }

            // Whether there are frames the client says here, and not by whether it had asked for a terminal.
            taken = await HijackedClient.TakeAsync(request, isFramed: !body.Bool("Tty"));
        }
        catch
        {
            await process.DisposeAsync();
            session.Process = null;
            throw;
        }

        using var client = taken;
        var keys = AttachRoutes.Keys(session.DetachKeys, session.Request.HasTerminal);
        var end = await AttachPump.RunAsync(client, process, session.Request.HasInput, keys, readsTerminal: session.Request.HasTerminal);
        if (keys?.AreTyped == true)
        {
            events.Container("exec_detach", container, ("execID", session.Id));
        }

        var finishing = FinishAsync(session, process);
        if (end == StreamEnd.Complete)
        {
            // A client asks for the exit code as soon as the stream has ended.
            await finishing;
        }

        await client.EndAsync(end);
    }

    /// <summary>As in Docker, an exec that cannot be started is finished, with the exit code 126.</summary>
    private async Task<IAttachedProcess> LaunchAsync(ExecSession session, ExecRequest wanted, CancellationToken cancellationToken)
    {
        try
        {
            return await engine!.StartExecAsync(session.Container.Id, wanted, cancellationToken);
        }
        catch
        {
            (session.ExitCode, session.IsFinished) = (126, true);
            throw;
        }
    }

    /// <summary>A process goes on when nobody watches it.</summary>
    private async Task FinishAsync(ExecSession session, IAttachedProcess process)
    {
        await using (process)
        {
            session.ExitCode = await process.WaitAsync(CancellationToken.None);
        }

        session.Process = null;
        session.IsFinished = true;
        events.Container("exec_die", session.Container, ("execID", session.Id), ("exitCode", $"{session.ExitCode}"));
    }

    private async Task ResizeAsync(ApiRequest request)
    {
        var (rows, columns) = (AttachRoutes.Size(request, "h"), AttachRoutes.Size(request, "w"));
        var session = Find(request);
        if (session.Process is not { } process)
        {
            throw new ApiException(409, $"exec instance {session.Id} is not running");
        }

        process.Resize(rows, columns);
        await request.WriteEmptyAsync(200);
    }

    private Task InspectAsync(ApiRequest request)
    {
        var session = Find(request);

        // It goes with its container, but not before its client has had the exit code.
        if (session.IsReported && !engine!.List().Any(container => container.Id == session.Container.Id))
        {
            throw new ApiException(404, $"No such exec instance: {session.Id}");
        }

        session.IsReported = session.IsFinished;
        return request.WriteJsonAsync(200, json =>
        {
            json.WriteStartObject();
            json.WriteString("ID", session.Id);
            json.WriteBoolean("Running", session.Process is not null);
            if (session.ExitCode is { } code)
            {
                json.WriteNumber("ExitCode", code);
            }
            else
            {
                json.WriteNull("ExitCode");
            }

            json.WriteStartObject("ProcessConfig");
            json.WriteBoolean("tty", session.Request.HasTerminal);
            json.WriteString("entrypoint", session.Request.Command[0]);
            Json.GoJsonWriter.StringList(json, "arguments", session.Request.Command.Skip(1));
            json.WriteBoolean("privileged", session.Request.IsPrivileged);
            json.WriteEndObject();
            json.WriteBoolean("OpenStdin", session.Request.HasInput);
            json.WriteBoolean("OpenStderr", session.HasError);
            json.WriteBoolean("OpenStdout", session.HasOutput);
            json.WriteBoolean("CanRemove", session.IsFinished);
            json.WriteString("ContainerID", session.Container.Id);
            json.WriteString("DetachKeys", session.DetachKeys);
            json.WriteNumber("Pid", session.Pid);
            json.WriteEndObject();
        });
    }

    private ExecSession Find(ApiRequest request) =>
        sessions.TryGetValue(request["id"], out var session) ? session : throw new ApiException(404, $"No such exec instance: {request["id"]}");

    private void Forget()
    {
        while (sessions.Count > Kept && order.TryDequeue(out var oldest))
        {
            if (sessions.TryGetValue(oldest, out var session) && session.Process is not null)
            {
                order.Enqueue(oldest);
                return;
            }

            sessions.TryRemove(oldest, out _);
        }
    }
}
