using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Agent.Session;
using SwarmNet.Ca;
using SwarmNet.Engine.Tests;
using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.EngineApi.Tests.Server;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Manager.Control;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Reach;

/// <summary>A manager with container <c>ccc…</c>, and a worker with a real session whose task has container <c>aaa…</c>.</summary>
internal sealed class TwoNodes : IAgentHost, IAsyncDisposable
{
    public const string TaskId = "task000000000000000000001";

    private readonly TemporaryFolder _folder = new();
    private readonly Socket _hostile = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private AgentSession _session = null!;

    public static CancellationToken Limit => TestContext.CurrentContext.CancellationToken;

    public TestManager Manager { get; private set; } = null!;

    public TestEngine Api { get; private set; } = null!;

    public TestEngine Worker { get; private set; } = null!;

    public IReadOnlyCollection<KeyValuePair<string, TaskStatus>> TaskStatuses => [];

    /// <param name="isHostile">The worker's API is played by <see cref="AnswerAsync"/>.</param>
    /// <param name="otherAddressOf">Where the worker reaches a manager, if not at its own address.</param>
    /// <param name="hostname">Of the manager's container.</param>
    public static async Task<TwoNodes> StartAsync(bool isHostile = false, Func<Peer, string?>? otherAddressOf = null, string hostname = "")
    {
        // A real process would be in the test's namespaces, so the test would count as that container.
        var own = ContainerTests.Running with { Id = new string('c', 64), Pid = hostname == "" ? 5 : int.MaxValue, Hostname = hostname };
        var manager = await TestManager.StartAsync();
        await manager.CreateAsync(TestManager.Node("worker"), TaskOf(TaskId, 'a'));
        var nodes = new TwoNodes
        {
            Manager = manager,
            Worker = await TestEngine.StartAsync(null, options => options with { Containers = new FakeContainers(ContainerTests.Running) }),
            Api = await TestEngine.StartOverAsync(
                new ClusterAccess(manager.Store, new ControlApi(manager.Store), TestManager.ManagerId) { Tunnels = manager.Endpoint.Items.Get<NodeTunnels>() },
                options => options with { Containers = new FakeContainers(own) }),
        };
        var hostile = Path.Combine(nodes._folder.Path, "s");
        nodes._hostile.Bind(new UnixDomainSocketEndPoint(hostile));
        nodes._hostile.Listen();
        nodes._session = AgentSession.Start(new AgentSessionOptions
        {
            StateDirectory = nodes._folder.Path,
            Security = NodeSecurity.Create(nodes._folder.Path, manager.Issue(SwarmRoles.Worker, "worker")),
            Host = nodes,
            OtherAddressOf = otherAddressOf,
            Managers = [manager.Address],
            Features = [new TunnelOpener(isHostile ? hostile : EngineApiServer.TunnelSocketBeside(nodes.Worker.Socket), NullLogger.Instance)],
            Loggers = new TestLogs(),
        });
        await nodes._session.SessionEstablished.WaitAsync(Limit);
        return nodes;
    }

    public static SwarmTask TaskOf(string id, char container) => new()
    {
        Id = id,
        NodeId = "worker",
        Slot = 1,
        ServiceAnnotations = new Annotations { Name = "web" },
        Spec = new TaskSpec { Container = new ContainerSpec() },
        DesiredState = TaskState.Running,
        Status = new TaskStatus { State = TaskState.Running, Container = new ContainerStatus { ContainerId = new string(container, 64) } },
    };

    public static async Task<string> HeadAsync(Stream stream)
    {
        var (head, one) = ("", new byte[1]);
        while (!head.EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            await stream.ReadExactlyAsync(one, Limit);
            head += (char)one[0];
        }

        return head;
    }

    public async Task<NetworkStream> AcceptAsync() => new(await _hostile.AcceptAsync(Limit), ownsSocket: true);

    /// <summary>Answers the next request with these bytes; its head.</summary>
    public async Task<string> AnswerAsync(string answer)
    {
        await using var stream = await AcceptAsync();
        var head = await HeadAsync(stream);
        await stream.WriteAsync(Encoding.UTF8.GetBytes(answer), Limit);
        return head;
    }

    /// <summary>A client's connection to the manager, on which it has asked for an upgrade.</summary>
    public Task<NetworkStream> HijackAsync(string path) => HijackAsync(Api, path);

    public static async Task<NetworkStream> HijackAsync(TestEngine engine, string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(engine.Socket), Limit);
        await socket.SendAsync(
            Encoding.UTF8.GetBytes($"POST {path} HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: tcp\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}"), Limit);
        return new NetworkStream(socket, ownsSocket: true);
    }

    public NodeDescription Describe() => new() { Hostname = "node2" };

    public ValueTask OnSessionMessageAsync(SessionMessage message, CancellationToken cancellationToken) => default;

    public ValueTask ApplyAsync(AssignmentsMessage message, CancellationToken cancellationToken) => default;

    public async ValueTask DisposeAsync()
    {
        await _session.DisposeAsync();
        await Api.DisposeAsync();
        await Worker.DisposeAsync();
        await Manager.DisposeAsync();
        _hostile.Dispose();
        _folder.Dispose();
    }
}
