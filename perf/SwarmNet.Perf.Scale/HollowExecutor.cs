using System.Security.Cryptography;
using SwarmNet.Agent.Tasks;
using SwarmNet.Protocol;

namespace SwarmNet.Perf.Scale;

/// <summary>An executor without containers: a task takes 0.6 s to start, and runs until it is stopped.</summary>
internal sealed class HollowExecutor(string hostname) : IExecutor
{
    private int _running;
    private int _started;

    public int Running => Volatile.Read(ref _running);

    public int Started => Volatile.Read(ref _started);

    public NodeDescription Describe() => new()
    {
        Hostname = hostname,
        FeatureLevel = FeatureLevel.Current,
        Platform = new Platform { Architecture = "x86_64", Os = "linux" },
        Resources = new Resources { NanoCpus = 8_000_000_000, MemoryBytes = 32L << 30 },
        Engine = new EngineDescription
        {
            EngineVersion = "hollow",
            Plugins = { new PluginDescription { Type = "Network", Name = "overlay" } },
        },
    };

    public ITaskController CreateController(SwarmTask task, IDependencies dependencies) => new Controller(this);

    public Task RemoveLeftoversAsync(IReadOnlySet<string> taskIds, CancellationToken cancellationToken) => Task.CompletedTask;

    private sealed class Controller(HollowExecutor owner) : ITaskController
    {
        private readonly TaskCompletionSource<int> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _hasStarted;

        public ContainerStatus? ContainerStatus { get; private set; }

        public PortStatus? PortStatus => null;

        public Task UpdateAsync(SwarmTask task, CancellationToken cancellationToken) => Task.CompletedTask;

        public async Task PrepareAsync(CancellationToken cancellationToken)
        {
            await Task.Delay(400, cancellationToken);
            ContainerStatus ??= new ContainerStatus { ContainerId = RandomNumberGenerator.GetHexString(64, lowercase: true) };
        }

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await Task.Delay(200, cancellationToken);
            if (!_hasStarted)
            {
                _hasStarted = true;
                Interlocked.Increment(ref owner._started);
                Interlocked.Increment(ref owner._running);
            }
        }

        public Task<int> WaitAsync(CancellationToken cancellationToken) => _ended.Task.WaitAsync(cancellationToken);

        public Task ShutdownAsync(CancellationToken cancellationToken)
        {
            if (_ended.TrySetResult(0) && _hasStarted)
            {
                Interlocked.Decrement(ref owner._running);
            }

            return Task.CompletedTask;
        }

        public Task RemoveAsync(CancellationToken cancellationToken) => ShutdownAsync(cancellationToken);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
