using System.Formats.Tar;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.Differential.Generated;

/// <summary>Performs the steps of one sequence on one engine.</summary>
internal sealed class Player(EngineSocket engine, Pseudonyms names, TimeSpan timeout)
{
    private static readonly byte[] s_copied = Fixtures.Archive(("copied", "in", "644", 1000));
    private static readonly byte[] s_accounts = Fixtures.Archive(
        ("passwd", "root:x:0:0::/admin:/witness\nweb:x:35:36::/srv:/witness\nnobody:x:99:99::/:/witness\n", "644", 0),
        ("group", "root:x:0:\nweb:x:36:\nstaff:x:51:nobody,root\n", "644", 0));

    private readonly Observer _observer = new(engine, names);
    private long _eventsFrom = UnixNanoseconds();
    private Observation _result = [];
    private int _created;

    /// <summary>Performs a step that changes something. One that only reads is performed by each observation.</summary>
    public async Task PerformAsync(Step step)
    {
        _result = [];
        var (method, path, body) = RequestOf(step);
        switch (step.Verb)
        {
            case "create" or "run":
                await CreateAsync(step, path, body);
                break;
            case "kill":
                await AffectAsync(step, async _ => Note(await engine.SendAsync(method, path)).IsOk);
                break;
            case "exit":
                await AffectAsync(step, async container =>
                    container is { } running && await engine.AskWitnessAsync(running, $"exit {body["code"] ?? 0}") is null);
                break;
            case "attach":
                await AffectAsync(step, container => AttachAsync(path, body, container));
                break;
            case "exec":
                await ExecAsync(path, body);
                break;
            case "restart-daemon":
                await engine.RestartDaemonAsync();

                // Docker keeps no events over a restart, and makes its default bridge anew.
                _eventsFrom = UnixNanoseconds();
                names.NameId($"{(await engine.GetAsync("/networks/bridge")).Json.GetProperty("Id")}", "bridge");
                break;
            case var _ when !IsQuery(step):
                var hasBody = step.Verb is "update" or "connect" or "disconnect" or "network-create" or "volume-create";
                object? content = step.Verb == "cp-in" ? s_copied : step.Verb == "cp-accounts" ? s_accounts : hasBody ? body : null;
                if (Note(await engine.SendAsync(method, path, content)) is { IsOk: true } answer)
                {
                    await NoteResultAsync(step, answer);
                }

                break;
        }
    }

    public async Task<Observation> ObserveAsync(Step step)
    {
        var seen = await _observer.ObserveAsync(timeout);
        if (IsQuery(step))
        {
            _result = [];
            var until = step.Verb == "events" ? "&until=" + Observer.Now() : "";
            if (Note(await engine.GetAsync(RequestOf(step).Path + until)) is { IsOk: true } answer)
            {
                await NoteResultAsync(step, answer);
            }
        }

        foreach (var (key, value) in _result)
        {
            seen[key] = value;
        }

        return seen;
    }

    public void EndStep() => _observer.EndStep();

    private static long UnixNanoseconds() => (DateTime.UtcNow - DateTime.UnixEpoch).Ticks * 100;

    private static bool IsQuery(Step step) => Operation.All[step.Verb].Method == "GET" && step.Verb != "cp-out";

    private static (string Method, string Path, JsonObject Body) RequestOf(Step step)
    {
        var (operation, body) = (Operation.All[step.Verb], step.Body());
        var path = operation.Path.Replace("*", step.Target, StringComparison.Ordinal);
        var filters = body["filters"] is JsonObject lists ? "&filters=" + Uri.EscapeDataString(new JsonObject(lists.Select(list =>
            KeyValuePair.Create(list.Key, (JsonNode?)new JsonObject(list.Value!.AsArray().Select(
                value => KeyValuePair.Create($"{value}", (JsonNode?)true)))))).ToJsonString()) : "";
        return (operation.Method, $"{path}{(path.Contains('?', StringComparison.Ordinal) ? "" : "?")}{step.Query}{filters}", body);
    }

    private static IEnumerable<string> EntriesOf(byte[] archive)
    {
        using var reader = new TarReader(new MemoryStream(archive));
        while (reader.GetNextEntry() is { } entry)
        {
            yield return $"{entry.Name} {(int)entry.Mode & 0x1ff:x} {entry.Uid}:{entry.Gid} {entry.Length}";
        }
    }

    private Answer Note(Answer answer)
    {
        _result.Put("", "status", answer.Outcome);
        return answer;
    }

    private async Task NoteResultAsync(Step step, Answer answer)
    {
        if (step.Verb is "commit" or "network-create")
        {
            var id = $"{answer.Json.GetProperty("Id")}";
            names.NameId(id, step.Verb == "commit" ? $"image{++_created}" : "n2");
            if (step.Verb == "commit")
            {
                _observer.Add(_result, names.Replace(id), "image", (await engine.GetAsync($"/images/{id}/json")).Text);
            }
        }

        var items = step.Verb switch
        {
            "ps" => [string.Join(' ', answer.Items().Select(one => one.GetProperty("Id")))],
            "images" => answer.Items().Select(one => $"{one.GetProperty("Id")}"),
            "networks" => answer.Items().Select(one => $"{one.GetProperty("Name")}"),
            "volumes" => answer.Items("Volumes").Select(one => $"{one.GetProperty("Name")}"),
            "events" => Observer.EventsOf(answer).Where(one => one.GetProperty("timeNano").GetInt64() > _eventsFrom)
                .Where(one => $"{one.GetProperty("Action")}" is "create" or "start" or "die" or "tag" or "rename" or "commit")
                .Select(one => $"{one.GetProperty("Action")} {one.GetProperty("Actor").GetProperty("ID")}"),
            "logs" => [answer.Output.ReplaceLineEndings("|")],
            "diff" => answer.Items().Select(one => $"{one.GetProperty("Kind")}{one.GetProperty("Path")}"),
            "cp-out" => EntriesOf(answer.Bytes),
            "container-prune" => answer.Items("ContainersDeleted").Select(one => $"{one}"),
            "volume-prune" => answer.Items("VolumesDeleted").Select(one => $"{one}"),
            "network-prune" => answer.Items("NetworksDeleted").Select(one => $"{one}"),
            "image-prune" or "rmi" => answer.Items(step.Verb == "rmi" ? null : "ImagesDeleted")
                .SelectMany(one => one.EnumerateObject()).Select(field => $"{field.Name} {field.Value}"),
            _ => [],
        };

        // IDs without a name are those of layers.
        _result.Put("", "result", Observation.Sorted(items.Select(names.Replace).Where(item => item != "Deleted sha256:ID")));
    }

    private async Task CreateAsync(Step step, string path, JsonObject options)
    {
        var name = $"c{++_created}";
        var body = (step with
        {
            Options = ["Image=\"box\"", "HostConfig={}", options.ToJsonString(), $"Env=[\"WITNESS={name}\"]", $"Labels.witness=\"{name}\""],
        }).Body();
        if (Note(await engine.SendAsync("POST", path, body)) is { IsOk: true } answer)
        {
            var id = $"{answer.Json.GetProperty("Id")}";
            names.NameId(id, name);
            _ = step.Verb == "run" ? Note(await engine.SendAsync("POST", $"/containers/{id}/start")) : null;
        }
    }

    private async Task ExecAsync(string path, JsonObject body)
    {
        body["Cmd"] ??= new JsonArray("/witness", "report");
        body["AttachStdout"] = true;
        if (Note(await engine.SendAsync("POST", path, body)) is not { IsOk: true } created)
        {
            return;
        }

        var exec = $"/exec/{created.Json.GetProperty("Id")}";
        var output = await engine.SendAsync("POST", $"{exec}/start", new JsonObject { ["Tty"] = body["Tty"]?.DeepClone() ?? false });
        JsonElement state = default;
        await EngineSocket.UntilAsync(
            async () => !(state = (await engine.GetAsync($"{exec}/json")).Json).GetProperty("Running").GetBoolean(), timeout);

        // A process that cannot be started is reported by the status or in the output, and the exit code is the runtime's.
        var isStarted = output.IsOk && $"{state.GetProperty("ExitCode")}" is "0" or "1";
        _result.Put("", "result", isStarted ? $"exit {state.GetProperty("ExitCode")}" : "not started");
        _result.AddReport("exec", isStarted ? names.Replace(output.Output) : "");
    }

    /// <summary>Types a line, and then the detach keys or the end of input. Returns whether the container's input must end.</summary>
    private async Task<bool> AttachAsync(string path, JsonObject options, JsonElement? container)
    {
        var hasInput = Has("OpenStdin")
            && (await engine.AskWitnessAsync(container!.Value))?.Contains("input open", StringComparison.Ordinal) == true;
        using var stream = await engine.UpgradeAsync($"{path}{(hasInput ? "&stdin=1" : "")}{options["query"]}");
        var isAttached = (await ReadAsync("\r\n\r\n")).StartsWith("HTTP/1.1 101", StringComparison.Ordinal);
        _result.Put("", "status", isAttached ? "101" : Difference.Refused);
        if (!isAttached || !hasInput)
        {
            return false;
        }

        await stream.WriteAsync("line\n"u8.ToArray());
        var echo = await ReadAsync("got line");
        if (Has("Tty") && options["keys"] is { } keys)
        {
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"{keys}"));
        }
        else
        {
            stream.Socket.Shutdown(SocketShutdown.Send);
        }

        // Without a terminal, the output of "run -i" goes on after the end of its input.
        var endsInput = Has("StdinOnce") && !Has("Tty");
        var isOpen = !endsInput && (await ReadAsync("no such text")).EndsWith("timeout", StringComparison.Ordinal);
        _result.Put("", "result", $"echoed {echo.EndsWith("got line", StringComparison.Ordinal)}, left open {isOpen}");
        return endsInput;

        bool Has(string flag) => container?.GetProperty("Config").GetProperty(flag).GetBoolean() == true;

        async Task<string> ReadAsync(string end)
        {
            using var limit = new CancellationTokenSource(timeout);
            var (text, one) = ("", new byte[1]);
            try
            {
                while (!text.EndsWith(end, StringComparison.Ordinal) && await stream.ReadAsync(one, limit.Token) > 0)
                {
                    text += (char)one[0];
                }
            }
            catch (Exception e) when (e is OperationCanceledException or IOException)
            {
                text += e is IOException ? "" : "timeout";
            }

            return text;
        }
    }

    /// <summary>
    /// Does something that reaches the process later, and waits until the process has noticed it or has ended. The action gets the
    /// container if that is running, and returns whether there is anything to wait for.
    /// </summary>
    private async Task AffectAsync(Step step, Func<JsonElement?, Task<bool>> action)
    {
        var before = await LookAsync();
        if (await action(before.Container))
        {
            await EngineSocket.UntilAsync(
                async () => await LookAsync() is var now && (now.Container is null || (now.Mark is not null && now.Mark != before.Mark)),
                timeout);
        }

        async Task<(JsonElement? Container, string? Mark)> LookAsync() =>
            await engine.GetAsync($"/containers/{step.Target}/json") is { IsOk: true, Json: var container }
            && container.GetProperty("State") is var state && state.GetProperty("Status").ValueEquals("running")
                ? (container, await engine.AskWitnessAsync(container) is { } report
                    ? $"{state.GetProperty("Pid")} {report.Split('\n')[0]}" : null)
                : (null, null);
    }
}
