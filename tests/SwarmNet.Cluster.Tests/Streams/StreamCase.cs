using System.Diagnostics;
using System.Formats.Tar;
using System.Net.WebSockets;
using System.Security.Cryptography;
using System.Text;

namespace SwarmNet.Cluster.Tests.Streams;

/// <summary>One command, which is brought to a moment of its stream and held there until a blow has been struck.</summary>
internal sealed class StreamCase(StreamLab lab, Route route, string client, StreamCommand command, Moment moment, string id)
{
    // A process that is to end before the blow cannot do so where the buffers on the way are too small.
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private byte[] _input = [];
    private byte[] _output = [];
    private string _task = "";

    public string Client => client;

    public StreamCommand Command => command;

    public Moment Moment => moment;

    /// <summary>Completes when the stream has reached its moment.</summary>
    public Task Held => _held.Task;

    public int ExitCode { get; private set; }

    public string Error { get; private set; } = "";

    /// <summary>Whether the command had ended before the blow.</summary>
    public bool EndedEarly { get; private set; }

    /// <summary>Whether all bytes have arrived. It is checked only for a command that has succeeded.</summary>
    public bool IsWhole { get; private set; }

    public bool HasProcess => command.Flow is Flow.Printed or Flow.Echoed or Flow.Attached or Flow.Followed;

    private string Stored => Path.Combine(lab.Work, id);

    /// <summary>The FIFO <c>/work/gate</c> opens after the blow, and the file <c>ID.at</c> appears at the moment.</summary>
    private string Script
    {
        get
        {
            var (half, reached, gate) = (StreamLab.Payload.Length / 2, $": >/work/{id}.at", ": </work/gate");
            var begin = command.Flow switch
            {
                Flow.Attached => $"hostname >/work/{id}.task; until [ -e /work/{id}.go ]; do printf .; sleep 0.5; done; ",
                Flow.Followed => $"hostname >/work/{id}.task; until [ -e /work/{id}.go ]; do echo .; sleep 0.5; done; ",
                _ => "",
            };
            return $"{begin}: >/work/{id}.runs; " + (command.Flow, moment) switch
            {
                (Flow.Echoed, Moment.Ended) => $"tee /work/{id}; {reached}",
                (Flow.Echoed, _) => $"{reached}; tee /work/{id}",
                (_, Moment.Start) => $"{reached}; {gate}; cat /work/payload",
                (_, Moment.Middle) => $"head -c {half} /work/payload; {reached}; {gate}; tail -c {half} /work/payload",
                _ => $"cat /work/payload; {reached}",
            };
        }
    }

    private string[] Options => ["--label", StreamLab.Label, "--network", "none", "-v", $"{lab.Work}:/work"];

    public override string ToString() => $"{client} {command.Name} at {moment}: exit {ExitCode}, {_output.Length} bytes, {Error.Trim()}";

    /// <summary>Makes what the command needs.</summary>
    public async Task PrepareAsync()
    {
        // A Docker Engine locks a container for as long as a copy takes.
        var copiesAlone = route.Engine == "docker" && command is { Flow: Flow.Download or Flow.Upload } && command.Line.Contains("BOX");
        if (copiesAlone || command.Flow is Flow.Attached or Flow.Followed)
        {
            var script = copiesAlone ? $"hostname >/work/{id}.task; exec sleep 1d" : Script;
            (await lab.Lab.SwarmAsync(
                "node1", "service", "create", "-d", "--no-resolve-image", "--name", id, "--restart-condition", "none",
                "--stop-signal", "KILL", "--constraint", $"node.hostname=={route.Home}",
                "--mount", $"type=bind,src={lab.Work},dst=/work", StreamLab.Image, "sh", "-c", script)).Ok();
            await LabHarness.UntilAsync(
                async () => File.Exists($"{Stored}.task") && (_task = (await File.ReadAllTextAsync($"{Stored}.task")).Trim()).Length > 0
                    && (await lab.Lab.SwarmAsync(route.Entry, "container", "inspect", _task)).ExitCode == 0,
                $"{id} runs");
        }
        else if (command.Name == "start-a")
        {
            (await lab.Lab.SwarmAsync(route.Home, ["create", "--name", id, .. Options, StreamLab.Image, "sh", "-c", Script])).Ok();
        }
        else if (command.Name == "load")
        {
            (await lab.Lab.SwarmAsync(route.Home, "save", "-o", Stored, StreamLab.Image)).Ok();
        }

        _input = command switch
        {
            { Flow: Flow.Echoed } => StreamLab.Payload,
            { Name: "load" } => await File.ReadAllBytesAsync(Stored),
            { Flow: Flow.Upload } => StreamLab.ArchiveOf(id),
            _ => [],
        };
    }

    public async Task RunAsync(string box, Task struck)
    {
        try
        {
            await (command.Name == StreamCommand.WebSocket ? RunWebSocketAsync(struck) : RunCommandAsync(box, struck));
            IsWhole = ExitCode == 0 && await CheckAsync();
        }
        finally
        {
            _held.TrySetResult();
        }
    }

    private static bool IsWholeArchive(byte[] bytes)
    {
        try
        {
            using var reader = new TarReader(new MemoryStream(bytes));
            var largest = 0L;
            while (reader.GetNextEntry(copyData: true) is { } entry)
            {
                largest = Math.Max(largest, entry.Length);
            }

            // The last block is the second of the end, or a volume's checksum.
            return largest >= StreamLab.Payload.Length && bytes.AsSpan(^1024..^512).IndexOfAnyExcept((byte)0) < 0;
        }
        catch (Exception error) when (error is IOException or InvalidDataException)
        {
            return false;
        }
    }

    private async Task RunCommandAsync(string box, Task struck)
    {
        var arguments = command.Line.Split(' ').SelectMany(word => word switch
        {
            "SCRIPT" => ["sh", "-c", Script],
            "OPTIONS" => Options,
            _ => [word.Replace("ID", id).Replace("BOX", _task.Length > 0 ? _task : box).Replace("TASK", _task).Replace("HOME", route.Home)
                .Replace("IMAGE", StreamLab.Image).Replace("SERVICE", StreamLab.ServiceOn(route.Home))],
        });
        using var process = Process.Start(lab.CommandOf(route, client, arguments))!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(2 * LabHarness.PatienceSeconds));
        await using var killing = timeout.Token.Register(() => process.Kill(entireProcessTree: true));
        var error = process.StandardError.ReadToEndAsync();
        var (output, exit) = (process.StandardOutput.BaseStream, AwaitExitAsync());
        await Task.WhenAll(WriteAsync(process.StandardInput.BaseStream, struck), ReadAsync(output, struck), HoldProcessAsync(exit), exit);
        (ExitCode, Error) = (process.ExitCode, await error);
        Assert.That(timeout.IsCancellationRequested, Is.False, $"this hung: {this}");

        async Task AwaitExitAsync()
        {
            await process.WaitForExitAsync();
            EndedEarly = !Held.IsCompleted;
            _held.TrySetResult();
        }
    }

    /// <summary>A WebSocket's client succeeds if the server closes with the status 1000.</summary>
    private async Task RunWebSocketAsync(Task struck)
    {
        using var http = new HttpMessageInvoker(
            new SocketsHttpHandler { UseProxy = false, ConnectCallback = (_, _) => lab.ConnectAsync(route) });
        using var socket = new ClientWebSocket();
        socket.Options.SetRequestHeader("Origin", "http://localhost");
        await socket.ConnectAsync(new Uri($"ws://localhost/containers/{_task}/attach/ws?stream=1&stdout=1"), http, default);
        var reading = ReadAsync(WebSocketStream.Create(socket, WebSocketMessageType.Binary), struck);
        await Task.WhenAll(reading, HoldProcessAsync(reading)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        (ExitCode, Error) = (socket.CloseStatus == WebSocketCloseStatus.NormalClosure ? 0 : 1, $"{socket.CloseStatus}");
    }

    private async Task HoldProcessAsync(Task ended)
    {
        if (!HasProcess)
        {
            return;
        }

        await LabHarness.UntilAsync(
            () => Task.FromResult(ended.IsCompleted || File.Exists($"{Stored}.runs")), $"{id} has begun", everyMs: 50);
        var since = Stopwatch.StartNew();
        await LabHarness.UntilAsync(
            () => Task.FromResult(ended.IsCompleted || File.Exists($"{Stored}.at")
                || (moment == Moment.Ended && since.Elapsed > s_endTimeout)),
            $"{id} has reached its moment", everyMs: 50);
        _held.TrySetResult();
    }

    private async Task WriteAsync(Stream input, Task struck)
    {
        // A command has begun its upload once it has taken more than its pipe holds.
        var before = (moment, command.Flow) switch
        {
            (Moment.Start, Flow.Upload) => 100_000,
            (Moment.Start, _) => 0,
            (Moment.Middle, _) => _input.Length / 2,
            _ => _input.Length,
        };
        try
        {
            await using var closing = input;
            var writing = input.WriteAsync(_input.AsMemory(0, before)).AsTask();
            if (command.Flow == Flow.Upload)
            {
                // Uploads of the same layer take turns.
                await (command.Name == "load" ? Task.WhenAny(writing, Task.Delay(s_endTimeout)) : writing);
                _held.TrySetResult();
            }

            await writing;
            await (before < _input.Length || command.Flow == Flow.Upload ? struck : Task.CompletedTask);
            await input.WriteAsync(_input.AsMemory(before));
        }
        catch (IOException)
        {
            // The command has ended.
        }
    }

    private async Task ReadAsync(Stream output, Task struck)
    {
        var before = (command.Flow, moment) switch
        {
            (Flow.Attached or Flow.Followed, _) or (Flow.Logged or Flow.Download, Moment.Start) => 1,
            (Flow.Logged or Flow.Download, _) => StreamLab.Payload.Length / (moment == Moment.Middle ? 8 : 2),
            _ => 0,
        };
        var first = new byte[before];
        using var received = new MemoryStream();
        received.Write(first, 0, before == 0 ? 0 : await output.ReadAtLeastAsync(first, before, throwOnEndOfStream: false));
        await File.WriteAllBytesAsync($"{Stored}.go", []);
        if (command.Flow is Flow.Logged or Flow.Download)
        {
            _held.TrySetResult();
        }

        await (HasProcess && moment != Moment.Ended ? Task.CompletedTask : struck);
        await output.CopyToAsync(received);
        _output = received.ToArray();
    }

    private async Task<bool> CheckAsync()
    {
        var (printed, payload) = (Encoding.Latin1.GetString(_output), Encoding.Latin1.GetString(StreamLab.Payload));
        bool IsStored(string path) => File.Exists(path) && File.ReadAllText(path) == payload;
        return command switch
        {
            { Flow: Flow.Download } => IsWholeArchive(_output),
            { Name: "cp-in" } => IsStored(Stored),
            { Name: "volume-import" } => IsStored(Path.Combine(lab.Lab.Folder, route.Home, "state", "volumes", id, "_data", id)),
            { Name: "load" } => printed.Contains("Loaded image", StringComparison.Ordinal),
            { Name: "import" } => (await lab.Lab.SwarmAsync(route.Home, "image", "inspect", $"localhost/{id}")).Output
                .Contains(Convert.ToHexStringLower(SHA256.HashData(_input)), StringComparison.Ordinal),

            // A service's log also has what its earlier tasks have printed.
            { Name: "service-logs" } => printed.Length > 0 && printed.Replace(payload, "").Length == 0,
            _ => printed.Replace("\r", "").TrimStart('.', '\n') == payload && (command.Flow != Flow.Echoed || IsStored(Stored)),
        };
    }
}
