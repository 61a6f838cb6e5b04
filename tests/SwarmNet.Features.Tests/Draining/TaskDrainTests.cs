using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Agent.Executor;
using SwarmNet.Agent.Network;
using SwarmNet.Engine;
using SwarmNet.Engine.Containers;
using SwarmNet.Features.Draining;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;
using SwarmNet.Protocol.Extensions.Draining;

namespace SwarmNet.Features.Tests.Draining;

/// <summary>The sequence on a manual clock; times are seconds since the task was announced as disabled.</summary>
public sealed class TaskDrainTests
{
    private const double Never = 1e6;

    [TestCase(0.01, true, 0.06, TestName = "Receipts_end_the_first_step")]
    [TestCase(0.01, false, 0.55, TestName = "Stock_engines_get_the_fixed_delay")]
    [TestCase(Never, true, 2.05, TestName = "A_silent_node_is_waited_for_two_seconds")]
    public async Task Without_connections(double receiptsAt, bool areAll, double signalAt)
    {
        var scene = new Scene { ReceiptsAt = receiptsAt, AreAll = areAll };
        Assert.That(await scene.PlayAsync(), Is.Empty);
        Assert.That(scene.Now, Is.EqualTo(signalAt).Within(0.03));
    }

    [TestCase(EndpointResolutionMode.Vip, true, 0.01)]
    [TestCase(EndpointResolutionMode.Vip, false, 0.55)]
    [TestCase(EndpointResolutionMode.Dnsrr, true, 0.05)]
    public async Task The_first_look_is_early_only_behind_balancers_that_have_all_confirmed(
        EndpointResolutionMode mode, bool areAll, double signalAt)
    {
        var scene = new Scene { Endpoint = new() { Spec = new() { Mode = mode }, VirtualIps = { new VirtualIP() } }, AreAll = areAll };
        await scene.PlayAsync();
        Assert.That(scene.Now, Is.EqualTo(signalAt).Within(0.011));
    }

    [TestCase(null, 1, false, 1, 1.2)]
    [TestCase(null, Never, false, 2, 2.03)]
    [TestCase("0", Never, false, 0, 0)]
    [TestCase("5m", 40, false, 40, 40.6)]
    [TestCase("5m", Never, false, 300, 300.03)]
    [TestCase("5m", Never, true, 30, 30.03)]
    public async Task Connections_are_waited_for_until_the_drain_time_is_over(string? drainTime, double closedAt, bool isNodeGoing, double earliest, double latest)
    {
        var scene = new Scene { DrainTime = drainTime, ClosedAt = closedAt, IsNodeGoing = isNodeGoing };
        Assert.That(await scene.PlayAsync(), Is.Empty);
        Assert.That(scene.Now, Is.InRange(earliest - 0.001, latest));
    }

    [TestCase(null, 0.05)]
    [TestCase("7s", 7)]
    public async Task Where_they_cannot_be_counted_only_a_time_that_was_asked_for_is_waited(string? drainTime, double signalAt)
    {
        var scene = new Scene { DrainTime = drainTime, ClosedAt = null };
        await scene.PlayAsync();
        Assert.That(scene.Now, Is.EqualTo(signalAt).Within(0.03));
    }

    [Test]
    public async Task A_container_that_ends_meanwhile_is_neither_waited_for_nor_entered()
    {
        var scene = new Scene { DrainTime = "1h", ClosedAt = null, EndsAt = 3, PreStop = "true" };
        Assert.That(await scene.PlayAsync(), Is.Empty);
        Assert.That(scene.Now, Is.InRange(3, 3.6));
        Assert.That(scene.Ran, Is.Empty);
    }

    [Test]
    public async Task Hooks_come_after_the_last_connection_in_their_order_until_one_fails()
    {
        var scene = new Scene
        {
            ReceiptsAt = 1,
            ClosedAt = 2.5,
            PreStop = """[{"command":["a","b"],"user":"web","working_dir":"/w","environment":{"K":"v"}},{"command":["fails"]},{"command":["c"]}]""",
        };
        Assert.That(await scene.PlayAsync(), Is.EqualTo("pre_stop: non-zero exit (3): last"));
        Assert.That(scene.Ran.Select(hook => hook.What), Is.EqualTo(new[] { "a b|web|/w|K=v", "fails|||" }));
        Assert.That(scene.Ran[0].At, Is.GreaterThanOrEqualTo(2.5));
    }

    [TestCase("""["hangs"]""", "pre_stop: not finished after 10 s", 10.05)]
    [TestCase("""["throws"]""", "pre_stop: no such user", 0.05)]
    [TestCase("""["unread""", "stopped without draining: the label swarmnet.pre-stop is", 0.05)]
    public async Task No_hook_prevents_the_stop(string label, string trouble, double signalAt)
    {
        var scene = new Scene { PreStop = label };
        Assert.That(await scene.PlayAsync(), Does.StartWith(trouble));
        Assert.That(scene.Now, Is.EqualTo(signalAt).Within(0.03));
    }

    private sealed class Scene : INodeNetwork
    {
        private readonly ManualTime _time = new();
        private readonly DateTimeOffset _start;

        public Scene() => _start = _time.GetUtcNow();

        public Endpoint? Endpoint { get; init; }

        public double ReceiptsAt { get; init; }

        public bool AreAll { get; init; } = true;

        /// <summary>Null: connections cannot be counted.</summary>
        public double? ClosedAt { get; init; } = 0;

        public double EndsAt { get; init; } = Never;

        public bool IsNodeGoing { get; init; }

        public string? DrainTime { get; init; }

        public string PreStop { get; init; } = "";

        public List<(double At, string What)> Ran { get; } = [];

        public double Now => (_time.GetUtcNow() - _start).TotalSeconds;

        /// <summary>On a thread of the pool, where all that a timer wakes runs before the clock moves on.</summary>
        public Task<string> PlayAsync() => Task.Run(() =>
        {
            var task = new SwarmTask { Networks = { new NetworkAttachment() }, ServiceAnnotations = new(), Spec = new() { Container = new() { Labels = { [DrainLabels.PreStop] = PreStop } } } };
            task.Endpoint = Endpoint;
            if (DrainTime is not null)
            {
                task.ServiceAnnotations.Labels[DrainLabels.DrainTime] = DrainTime;
            }

            var drain = new TaskDrain(new StoppingTask(task, this, _time, NullLogger.Instance)
            {
                DrainDelay = TimeSpan.FromMilliseconds(500),
                IsRunning = () => Now < EndsAt,
                IsNodeGoing = () => IsNodeGoing,
                RunAsync = RunAsync,
            }).RunAsync(CancellationToken.None);
            while (!drain.IsCompleted)
            {
                Assert.That(Now, Is.LessThan(400));
                _time.Advance(TimeSpan.FromMilliseconds(10));
            }

            return drain;
        });

        public async Task<bool> ConfirmDisabledAsync(string taskId, CancellationToken patience) => await PassAsync(ReceiptsAt, patience) && AreAll;

        public int? CountConnections(string taskId) => ClosedAt is null ? null : Now < ClosedAt ? 2 : 0;

        public Task<TaskSandbox> CreateSandboxAsync(SwarmTask task, string containerId, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task EnableServiceAsync(string taskId, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task DisableServiceAsync(string taskId, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task RemoveSandboxAsync(string taskId, CancellationToken cancellationToken) => throw new NotSupportedException();

        /// <summary>False when cancelled. Not a delay, which goes on in another thread then.</summary>
        private async Task<bool> PassAsync(double seconds, CancellationToken cancellationToken)
        {
            var passed = new TaskCompletionSource<bool>();
            using var timer = _time.CreateTimer(_ => passed.TrySetResult(true), null, TimeSpan.FromSeconds(seconds), Timeout.InfiniteTimeSpan);
            using var cancelled = cancellationToken.Register(() => passed.TrySetResult(false));
            return seconds == 0 || await passed.Task;
        }

        private async Task<(int ExitCode, string Output)> RunAsync(ExecRequest request, CancellationToken cancellationToken)
        {
            Ran.Add((Now, $"{string.Join(' ', request.Command)}|{request.User}|{request.WorkingFolder}|{string.Join(',', request.Environment)}"));
            await PassAsync(request.Command[0] == "hangs" ? Never : 0, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            return request.Command[0] switch { "fails" => (3, "first\nlast\n"), "throws" => throw new ContainerException("no such user"), _ => (0, "") };
        }
    }
}
