using System.Security.Cryptography;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Perf.Page;

/// <summary>100 nodes, and 100 services of 50 tasks, in a real store behind the real API. There is no Raft, scheduler or agent: only the caller changes it.</summary>
public sealed class SimulatedSwarm : IAsyncDisposable
{
    public const int Nodes = 100;
    public const int Replicas = 50;
    public const int Tasks = 5000;

    private static readonly string[] s_stacks = ["billing", "chat", "docs", "mail", "maps", "media", "search", "shop", "stats", "users"];
    private static readonly string[] s_parts = ["api", "auth", "cache", "cron", "db", "index", "proxy", "queue", "web", "worker"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("swarmnet-page-");
    private readonly ClusterStore _store = new(TimeProvider.System);
    private readonly StoreSnapshot _start = new() { VersionIndex = 1 };
    private EngineApiServer? _api;

    public SimulatedSwarm()
    {
        _start.Clusters.Add(new Cluster { Id = NewId(), Meta = NewMeta(), Spec = new() { Annotations = new() { Name = "default" } } });
        _start.Nodes.Add(Enumerable.Range(1, Nodes).Select(NewNode));
        _start.Services.Add(s_stacks.SelectMany(stack => s_parts.Select(part => NewService(stack, part))));
        _start.Tasks.Add(Enumerable.Range(0, Tasks).Select(NewTask));
        _store.RestoreSnapshot(_start.VersionIndex, new MemoryStream(_start.ToByteArray()));
        _store.Start(new LocalProposer(_store, _start.VersionIndex));
    }

    public string Socket => Path.Combine(_folder.FullName, "swarm.sock");

    /// <param name="problem">What the manager says is wrong with it.</param>
    public async Task StartApiAsync(string problem = "")
    {
        var self = _start.Nodes[0];
        var options = new EngineApiOptions
        {
            SocketPath = Socket,
            Features = FeatureList.All,
            Node = new FakeNode { Status = new(LocalNodeState.Active, self.Id, self.Status.Addr, problem, []), Store = _store },
            Engine = new EngineInfo { Id = "simulated", Hostname = "node1", StateFolder = _folder.FullName },
        };
        _api = await EngineApiServer.StartAsync(options, () => new ClusterAccess(_store, new ControlApi(_store), self.Id), CancellationToken.None);
    }

    public ValueTask StopApiAsync() => Interlocked.Exchange(ref _api, null)?.DisposeAsync() ?? default;

    /// <summary>Task N, from 0, is of service N / 50 and on node N % 100 + 1.</summary>
    public Task ReportAsync(int number, TaskState state, string error = "") => _store.UpdateAsync(
        transaction =>
        {
            var task = transaction.View.Tasks.Get(_start.Tasks[number].Id)!.Clone();
            task.Status = new() { State = state, Err = error, Timestamp = transaction.Now };
            transaction.Update(task);
        },
        CancellationToken.None);

    public Task RemoveAsync(int number) => _store.UpdateAsync(transaction => transaction.Remove(transaction.View.Tasks.Get(_start.Tasks[number].Id)!), CancellationToken.None);

    /// <summary>Changes a node, counted from 1.</summary>
    public Task ChangeNodeAsync(int number, Action<Node> change) => _store.UpdateAsync(
        transaction =>
        {
            var node = transaction.View.Nodes.Get(_start.Nodes[number - 1].Id)!.Clone();
            change(node);
            transaction.Update(node);
        },
        CancellationToken.None);

    public async ValueTask DisposeAsync()
    {
        await StopApiAsync();
        await _store.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private static string NewId() => RandomNumberGenerator.GetHexString(25, lowercase: true);

    private static Meta NewMeta() => new() { Version = new() { Index = 1 }, CreatedAt = DateTime.UtcNow.ToTimestamp(), UpdatedAt = DateTime.UtcNow.ToTimestamp() };

    private static Node NewNode(int number) => new()
    {
        Id = NewId(),
        Meta = NewMeta(),
        Spec = new() { Annotations = new(), Membership = NodeMembership.Accepted, DesiredRole = number <= 3 ? NodeRole.Manager : NodeRole.Worker },
        Description = new() { Hostname = $"node{number}", Resources = new() { NanoCpus = 16_000_000_000, MemoryBytes = 64L << 30 } },
        Status = new() { State = NodeState.Ready, Addr = $"10.0.0.{number}" },
        ManagerStatus = number <= 3 ? new() { Leader = number == 1, Reachability = Reachability.Reachable } : null,
    };

    private static Service NewService(string stack, string part) => new()
    {
        Id = NewId(),
        Meta = NewMeta(),
        SpecVersion = new(),
        Spec = new()
        {
            Annotations = new() { Name = $"{stack}_{part}", Labels = { ["com.docker.stack.namespace"] = stack } },
            Replicated = new() { Replicas = Replicas },
            Task = new() { Container = new() { Image = $"registry.example/{stack}/{part}:1.4" } },
        },
    };

    private SwarmTask NewTask(int number) => new()
    {
        Id = NewId(),
        Meta = NewMeta(),
        Spec = _start.Services[number / Replicas].Spec.Task,
        ServiceId = _start.Services[number / Replicas].Id,
        ServiceAnnotations = _start.Services[number / Replicas].Spec.Annotations,
        Slot = (ulong)(number % Replicas) + 1,
        NodeId = _start.Nodes[number % Nodes].Id,
        DesiredState = TaskState.Running,
        Status = new() { State = TaskState.Running, Timestamp = DateTime.UtcNow.ToTimestamp() },
    };
}
