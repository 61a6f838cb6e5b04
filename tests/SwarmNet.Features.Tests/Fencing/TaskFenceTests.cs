using SwarmNet.Agent.Session;
using SwarmNet.Agent.Storage;
using SwarmNet.Agent.Tasks;
using SwarmNet.Engine.Tests;
using SwarmNet.Features.Fencing;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Fencing;

[CancelAfter(30_000)]
public sealed class TaskFenceTests
{
    [TestCase(5, 30)]
    [TestCase(20, 60)]
    public async Task A_task_with_the_label_fails_when_no_manager_answers(int heartbeat, int seconds, CancellationToken cancellationToken)
    {
        var time = new ManualTime();
        var contact = new ManagerContact(time);
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        await database.PutTaskAsync(Running("plain", "other"));
        await database.PutTaskAsync(Running("fenced", "swarmnet.fence-after"));
        await using var worker = new Worker(new Endless(), database);
        await worker.StartAsync(cancellationToken);
        await using var fence = TaskFence.Start(worker, contact, time);
        for (var beat = 0; beat < 10; beat++)
        {
            contact.Answered(time.GetTimestamp(), TimeSpan.FromSeconds(heartbeat));
            time.Advance(TimeSpan.FromSeconds(seconds - 1));
        }

        await Task.Delay(100, cancellationToken);
        Assert.That(Status("fenced").State, Is.EqualTo(TaskState.Running));
        time.Advance(TimeSpan.FromSeconds(4));
        await Eventually.UntilAsync(() => Status("fenced").State == TaskState.Failed, cancellationToken);
        Assert.That(Status("fenced").Err, Does.EndWith($"reached no manager for {seconds} s"));
        Assert.That(Status("plain").State, Is.EqualTo(TaskState.Running));

        TaskStatus Status(string id) => worker.TaskStatuses.Single(status => status.Key == id).Value;
    }

    private static SwarmTask Running(string id, string label) => new()
    {
        Id = id,
        DesiredState = TaskState.Running,
        Status = new TaskStatus { State = TaskState.Running },
        Spec = new TaskSpec { Container = new ContainerSpec { Labels = { [label] = "30s" } } },
    };

    private sealed class Endless : IExecutor, ITaskController
    {
        public ContainerStatus? ContainerStatus => null;

        public PortStatus? PortStatus => null;

        public NodeDescription Describe() => new();

        public ITaskController CreateController(SwarmTask task, IDependencies dependencies) => this;

        public Task RemoveLeftoversAsync(IReadOnlySet<string> taskIds, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task UpdateAsync(SwarmTask task, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task PrepareAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task<int> WaitAsync(CancellationToken cancellationToken) =>
            new TaskCompletionSource<int>().Task.WaitAsync(cancellationToken);

        public Task ShutdownAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task RemoveAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
