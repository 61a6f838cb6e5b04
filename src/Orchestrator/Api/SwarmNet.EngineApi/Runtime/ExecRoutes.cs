using System.Collections.Concurrent;
using System.Security.Cryptography;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Http;

namespace SwarmNet.EngineApi.Runtime;

/// <summary>Further processes in running containers: made, started on a hijacked connection, asked about afterwards.</summary>
internal sealed class ExecRoutes(IContainerEngine? engine)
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

    private async Task CreateAsync(ApiRequest request)
    {
        var body = await request.ReadObjectAsync("ExecOptions");
        var container = ContainerRoutes.Find(engine, request["id"]);
        if (!container.IsRunning)
        {
            throw new ApiException(409, $"container {container.Id} is not running");
        }

        var wanted = new ExecRequest(body.Strings("Cmd"))
        {
            Environment = body.Strings("Env"),
            WorkingFolder = body.String("WorkingDir"),
            User = body.String("User"),
            HasTerminal = body.Bool("Tty"),
            HasInput = body.Bool("AttachStdin"),
            IsPrivileged = body.Bool("Privileged"),
        };
        if (wanted.Command.Count == 0)
        {
            throw new ApiException(400, "No exec command specified");
        }

        var keys = body.String("DetachKeys");
        _ = AttachRoutes.Keys(keys, hasTerminal: true);
        var id = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32));
        sessions[id] = new ExecSession(id, container.Id, wanted, body.Bool("AttachStdout"), body.Bool("AttachStderr"), keys);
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
        var body = await request.ReadObjectAsync("ExecStartOptions");
        var session = Find(request);
        if (!session.TryClaim())
        {
            throw new ApiException(409, $"exec instance {session.Id} has been started already");
        }

        var process = session.Process = await engine!.StartExecAsync(session.ContainerId, session.Request, request.Aborted);
        HijackedConnection connection;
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

            connection = await HijackedConnection.TakeAsync(request);
        }
        catch
        {
            await process.DisposeAsync();
            session.Process = null;
            throw;
        }

        // Whether there are frames the client says here, and not by whether it had asked for a terminal.
        var keys = AttachRoutes.Keys(session.DetachKeys, session.Request.HasTerminal);
        var isWatched = await AttachPump.RunAsync(connection, process, isFramed: !body.Bool("Tty"), session.Request.HasInput, keys);
        var end = FinishAsync(session, process);
        if (isWatched)
        {
            // A client asks for the exit code as soon as the stream has ended.
            await end;
        }

        await connection.CloseAsync();
    }

    /// <summary>A process goes on when nobody watches it.</summary>
    private static async Task FinishAsync(ExecSession session, IAttachedProcess process)
    {
        await using (process)
        {
            session.ExitCode = await process.WaitAsync(CancellationToken.None);
        }

        session.Process = null;
        session.IsFinished = true;
    }

    private async Task ResizeAsync(ApiRequest request)
    {
        var session = Find(request);
        if (session.Process is not { } process)
        {
            throw new ApiException(409, $"exec instance {session.Id} is not running");
        }

        process.Resize(AttachRoutes.Size(request, "h"), AttachRoutes.Size(request, "w"));
        await request.WriteEmptyAsync(200);
    }

    private Task InspectAsync(ApiRequest request)
    {
        var session = Find(request);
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
            json.WriteString("ContainerID", session.ContainerId);
            json.WriteString("DetachKeys", session.DetachKeys);
            json.WriteNumber("Pid", session.Process?.Pid ?? 0);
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
