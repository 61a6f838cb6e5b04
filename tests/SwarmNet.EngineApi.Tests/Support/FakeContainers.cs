using System.Runtime.CompilerServices;
using System.Text;
using SwarmNet.Engine.Containers;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Support;

/// <summary>A container of the test, and an exec that echoes what it reads.</summary>
internal sealed class FakeContainers(params ContainerRecord[] containers) : IContainerEngine
{
    public List<string> Calls { get; } = [];

    public IReadOnlyList<ContainerRecord> List() => containers;

    public async IAsyncEnumerable<ContainerLogEntry> ReadLogAsync(
        string id, ContainerLogQuery query, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await Task.Yield();
        var time = DateTimeOffset.FromUnixTimeSeconds(1795221105);
        yield return new ContainerLogEntry(false, time, "out 1\n"u8.ToArray());
        yield return new ContainerLogEntry(true, time, "err 1\n"u8.ToArray());
        if (query.Tail == 7)
        {
            throw new IOException("the log is gone");
        }
    }

    public Task StopAsync(string id, TimeSpan? grace, CancellationToken cancellationToken) => Note($"stop {id[..4]} {grace?.TotalSeconds}");

    public void Kill(string id, int signal) => Calls.Add($"kill {id[..4]} {signal}");

    public Task<ContainerRecord> CreateAsync(ContainerConfig config, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task StartAsync(string id, CancellationToken cancellationToken) => Note($"start {id[..4]}");

    public Task PauseAsync(string id, bool isPaused, CancellationToken cancellationToken) => Note($"pause {id[..4]} {isPaused}");

    public void Rename(string id, string name) => Calls.Add($"rename {id[..4]} {name}");

    public Task UpdateAsync(string id, ResourceRequirements? resources, Func<HostOptions, HostOptions> change, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task ConnectAsync(string id, string network, EndpointRequest request, CancellationToken cancellationToken) => Note($"connect {id[..4]} {network}");

    public Task DisconnectAsync(string id, string network, CancellationToken cancellationToken) => Note($"disconnect {id[..4]} {network}");

    public Task UnlinkAsync(string id, string alias, CancellationToken cancellationToken) => Note($"unlink {id[..4]} {alias}");

    public IAttachedProcess Attach(string id) => new EchoProcess(new ExecRequest("") { HasInput = true });

    public void Resize(string id, ushort rows, ushort columns) => Calls.Add($"resize {id[..4]} {rows} {columns}");

    public Task<ContainerFiles> OpenFilesAsync(string id, FileAccess access, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<IReadOnlyList<ContainerChange>> ListChangesAsync(string id, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<Engine.Images.ImageRecord> CommitAsync(string id, CommitRequest request, CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task RemoveAsync(string id, bool force, bool withVolumes, CancellationToken cancellationToken) => Note($"remove {id[..4]} {force}");

    public ContainerStats? ReadStats(string id) => new() { CpuNanoseconds = 5, MemoryBytes = 3 << 20, InactiveFileBytes = 1 << 20, Pids = 2 };

    public Task<IReadOnlyList<IReadOnlyList<string>>> ListProcessesAsync(string id, IReadOnlyList<string> arguments, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<IReadOnlyList<string>>>([["PID", "CMD"], ["1", string.Join(' ', arguments)]]);

    public Task<int> WaitAsync(string id, WaitCondition condition, CancellationToken cancellationToken) => Task.FromResult(42);

    public Task<IAttachedProcess> StartExecAsync(string id, ExecRequest request, CancellationToken cancellationToken)
    {
        Calls.Add($"exec {id[..4]} {string.Join(' ', request.Command)}");
        return Task.FromResult<IAttachedProcess>(new EchoProcess(request));
    }

    private Task Note(string call)
    {
        Calls.Add(call);
        return Task.CompletedTask;
    }

    /// <summary>Echoes lines in capitals until its input ends, then says goodbye on standard error and exits with 3. Stops while more than 64 KiB are unread.</summary>
    private sealed class EchoProcess : IAttachedProcess
    {
        private readonly System.IO.Pipelines.Pipe input = new();
        private readonly System.IO.Pipelines.Pipe output = new();
        private readonly System.IO.Pipelines.Pipe error = new();
        private readonly Task<int> run;

        public EchoProcess(ExecRequest request)
        {
            Input = input.Writer.AsStream();
            Output = output.Reader.AsStream();
            Error = request.HasTerminal ? null : error.Reader.AsStream();
            run = RunAsync(request.HasInput);
        }

        public int Pid => 4711;

        public Stream Input { get; }

        public Stream Output { get; }

        public Stream? Error { get; }

        public ValueTask EndInputAsync() => Input.DisposeAsync();

        public Task<int> WaitAsync(CancellationToken cancellationToken) => run.WaitAsync(cancellationToken);

        public void Resize(ushort rows, ushort columns)
        {
        }

        public async ValueTask DisposeAsync()
        {
            await input.Writer.CompleteAsync();
            await run;
        }

        private async Task<int> RunAsync(bool isAttached)
        {
            using var reader = new StreamReader(input.Reader.AsStream());
            while (await reader.ReadLineAsync() is { } line and not "exit")
            {
                await output.Writer.WriteAsync(Encoding.UTF8.GetBytes(line.ToUpperInvariant() + "\n"));
            }

            for (var kibibytes = 0; !isAttached && kibibytes < 200; kibibytes++)
            {
                await output.Writer.WriteAsync(new byte[1024]);
            }

            await error.Writer.WriteAsync("bye\n"u8.ToArray());
            await output.Writer.CompleteAsync();
            await error.Writer.CompleteAsync();
            return 3;
        }
    }
}
