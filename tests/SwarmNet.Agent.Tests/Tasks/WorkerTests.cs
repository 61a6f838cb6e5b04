using System.Collections.Concurrent;
using System.Threading.Channels;
using SwarmNet.Agent.Session;
using SwarmNet.Agent.Storage;
using SwarmNet.Agent.Tasks;
using SwarmNet.Agent.Tests.Storage;
using SwarmNet.Engine.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Agent.Tests.Tasks;

public class WorkerTests
{
    [Test]
    public async Task A_status_is_stored_before_it_is_reported()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor();
        await using var worker = new Worker(executor, database);
        var reporter = new CheckingReporter(database);
        worker.Reporter = reporter;
        await worker.StartAsync(CancellationToken.None);

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned("a")), CancellationToken.None);
        executor.Controllers["a"].Exit.SetResult(0);
        await reporter.ReachesAsync("a", TaskState.Complete);

        Assert.That(reporter.Seen, Is.EqualTo(new[] { "Accepted", "Preparing", "Ready", "Starting", "Running", "Complete" }));
        Assert.That(reporter.NotStored, Is.Empty);
    }

    [TestCase("fatal", TaskState.Rejected)]
    [TestCase("half", TaskState.Failed)]
    [TestCase("a", TaskState.Complete)]
    public async Task A_task_that_ends_at_any_step_is_released_before_that_is_reported(string id, TaskState end)
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor { Releases = new(TaskCreationOptions.RunContinuationsAsynchronously) };
        await using var worker = new Worker(executor, database);
        var reporter = new CheckingReporter(database);
        worker.Reporter = reporter;
        await worker.StartAsync(CancellationToken.None);

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned(id)), CancellationToken.None);
        var controller = executor.Controllers[id];
        controller.Exit.SetResult(0);
        await controller.Releasing.WaitAsync(TimeSpan.FromSeconds(20));
        Assert.That(reporter.Seen, Has.None.EqualTo($"{end}"));

        // A release that fails does not hold the report back, and is repeated.
        executor.Releases.SetException(new IOException("no space"));
        await reporter.ReachesAsync(id, end);
        await controller.Releasing.WaitAsync(TimeSpan.FromSeconds(20));
    }

    [Test]
    public async Task An_inherited_task_that_counts_as_started_starts_over_once()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        SwarmTask[] tasks = [Assigned("inherited"), Assigned("ended")];
        (tasks[0].Status.State, tasks[1].Status.State) = (TaskState.Running, TaskState.Complete);
        foreach (var prepares in new[] { 1, 0 })
        {
            var executor = new ScriptedExecutor();
            await using var worker = new Worker(executor, database) { InheritsTasks = true };
            var reporter = new CheckingReporter(database);
            worker.Reporter = reporter;
            await worker.StartAsync(CancellationToken.None);
            await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, tasks), CancellationToken.None);
            if (prepares > 0)
            {
                await reporter.ReachesAsync("inherited", TaskState.Running);
            }

            Assert.That(worker.TaskStatuses.ToDictionary()["inherited"].State, Is.EqualTo(TaskState.Running));
            Assert.That(tasks.Select(task => executor.Controllers[task.Id].Prepares), Is.EqualTo(new[] { prepares, 0 }));
        }
    }

    [Test]
    public async Task A_temporary_failure_is_tried_again_and_a_final_one_is_not()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor { TemporaryFailures = 1 };
        await using var worker = new Worker(executor, database);
        var reporter = new CheckingReporter(database);
        worker.Reporter = reporter;
        await worker.StartAsync(CancellationToken.None);

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned("a"), Assigned("fatal")), CancellationToken.None);

        Assert.That((await reporter.ReachesAsync("fatal", TaskState.Rejected)).Err, Is.EqualTo("fatal by its name"));
        await reporter.ReachesAsync("a", TaskState.Running);
        Assert.That(executor.Controllers["a"].Prepares, Is.EqualTo(2));
        Assert.That(executor.Controllers["fatal"].Prepares, Is.EqualTo(1));
    }

    [Test]
    public async Task A_failure_that_lasts_is_reported_until_it_passes()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        await using var worker = new Worker(new ScriptedExecutor { TemporaryFailures = 2 }, database);
        var reporter = new CheckingReporter(database);
        worker.Reporter = reporter;
        await worker.StartAsync(CancellationToken.None);

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned("a")), CancellationToken.None);
        await reporter.ReachesAsync("a", TaskState.Running);

        Assert.That(reporter.Seen, Is.EqualTo(new[] { "Accepted", "Preparing", "Preparing again", "Ready", "Starting", "Running" }));
    }

    [Test]
    public async Task A_task_waits_at_ready_and_goes_on_when_told()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor();
        await using var worker = new Worker(executor, database);
        var reporter = new CheckingReporter(database);
        worker.Reporter = reporter;
        await worker.StartAsync(CancellationToken.None);
        var task = Assigned("a");
        task.DesiredState = TaskState.Ready;

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, task), CancellationToken.None);
        await reporter.ReachesAsync("a", TaskState.Ready);
        Assert.That(executor.Controllers["a"].Starts, Is.Zero);
        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Incremental, Assigned("a")), CancellationToken.None);
        await reporter.ReachesAsync("a", TaskState.Running);
        task = Assigned("a");
        task.DesiredState = TaskState.Shutdown;
        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Incremental, task), CancellationToken.None);

        await reporter.ReachesAsync("a", TaskState.Shutdown);
        Assert.That(executor.Controllers["a"].Shutdowns, Is.EqualTo(1));
    }

    [Test]
    public async Task A_preparation_goes_on_when_the_task_is_told_to_run()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor();
        var reporter = new CheckingReporter(database);
        await using var worker = new Worker(executor, database) { Reporter = reporter };
        await worker.StartAsync(CancellationToken.None);
        var waiting = new SwarmTask(Assigned("slow")) { DesiredState = TaskState.Ready };
        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, waiting), CancellationToken.None);
        await executor.Controllers["slow"].Preparing.Task;

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Incremental, Assigned("slow")), CancellationToken.None);
        executor.Controllers["slow"].Prepared.SetResult();

        await reporter.ReachesAsync("slow", TaskState.Running);
        Assert.That(executor.Controllers["slow"].Prepares, Is.EqualTo(1));
    }

    [Test]
    public async Task A_complete_message_removes_what_it_does_not_name()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor();
        await using var worker = new Worker(executor, database);
        await worker.StartAsync(CancellationToken.None);

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned("a"), Assigned("b")), CancellationToken.None);
        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Incremental, Assigned("c")), CancellationToken.None);
        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned("b")), CancellationToken.None);
        await worker.RemoveAllAsync(CancellationToken.None);

        Assert.That(executor.Controllers.Values.Select(c => c.Removes), Is.All.EqualTo(1));
        Assert.That(database.Tasks, Is.Empty);
    }

    [Test]
    public async Task A_restart_goes_on_where_each_task_stood()
    {
        using var folder = new TemporaryFolder();
        await using (var database = TaskDatabase.Open(folder.Path))
        {
            await database.PutTaskAsync(Assigned("runs"));
            await database.PutStatusAsync("runs", new TaskStatus { State = TaskState.Running, Message = "started" });
            await database.PutTaskAsync(Assigned("done"));
            await database.PutStatusAsync("done", new TaskStatus { State = TaskState.Failed, Err = "task: non-zero exit (7)" });
            await database.PutTaskAsync(Assigned("dropped"));
            await database.SetAssignedAsync("dropped", false);
        }

        await using var again = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor();
        await using var worker = new Worker(executor, again);
        var reporter = new CheckingReporter(again);
        worker.Reporter = reporter;
        await worker.StartAsync(CancellationToken.None);
        executor.Controllers["runs"].Exit.SetResult(9);

        Assert.That((await reporter.ReachesAsync("runs", TaskState.Failed)).Err, Is.EqualTo("task: non-zero exit (9)"));
        Assert.That(executor.Known, Is.EquivalentTo(new[] { "runs", "done" }));
        Assert.That(executor.Controllers["runs"].Starts, Is.Zero);
        Assert.That(worker.TaskStatuses.Single(s => s.Key == "done").Value.Err, Is.EqualTo("task: non-zero exit (7)"));
    }

    [Test]
    public async Task A_task_that_cannot_be_stopped_stays_running_until_it_can()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor { FailedStops = 2 };
        await using var worker = new Worker(executor, database);
        var reporter = new CheckingReporter(database);
        worker.Reporter = reporter;
        await worker.StartAsync(CancellationToken.None);
        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned("a")), CancellationToken.None);
        await reporter.ReachesAsync("a", TaskState.Running);

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Incremental, ToStop("a")), CancellationToken.None);

        await reporter.ReachesAsync("a", TaskState.Shutdown);
        Assert.That(reporter.Seen.TakeLast(3), Is.EqualTo(new[] { "Running", "Running no space", "Shutdown" }));
        Assert.That(executor.Controllers["a"].IsAlive, Is.False);
    }

    [Test]
    public async Task A_start_that_fails_after_the_process_began_ends_the_process_first()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        var executor = new ScriptedExecutor { FailedStops = 1 };
        await using var worker = new Worker(executor, database);
        var reporter = new CheckingReporter(database);
        worker.Reporter = reporter;
        await worker.StartAsync(CancellationToken.None);

        await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned("half")), CancellationToken.None);

        Assert.That((await reporter.ReachesAsync("half", TaskState.Failed)).Err, Is.EqualTo("not announced"));
        Assert.That(executor.Controllers["half"].IsAlive, Is.False);
    }

    [Test]
    public async Task A_process_that_outlived_its_final_status_is_stopped_after_a_restart()
    {
        using var folder = new TemporaryFolder();
        await using var database = TaskDatabase.Open(folder.Path);
        await database.PutTaskAsync(ToStop("survivor"));
        await database.PutStatusAsync("survivor", new TaskStatus { State = TaskState.Failed });
        var executor = new ScriptedExecutor();
        await using var worker = new Worker(executor, database);

        await worker.StartAsync(CancellationToken.None);

        Assert.That(() => executor.Controllers["survivor"].IsAlive, Is.False.After(20_000, 5));
    }

    [Test]
    [Category("Kernel")]
    public async Task On_a_full_disk_tasks_end_and_none_starts_and_the_log_catches_up()
    {
        using var disk = new SmallDisk();
        await using (var database = TaskDatabase.Open(disk.Path))
        {
            var executor = new ScriptedExecutor();
            await using var worker = new Worker(executor, database);
            var reporter = new CheckingReporter(database);
            worker.Reporter = reporter;
            await worker.StartAsync(CancellationToken.None);
            await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, Assigned("a"), Assigned("b")), CancellationToken.None);
            await reporter.ReachesAsync("a", TaskState.Running);
            await reporter.ReachesAsync("b", TaskState.Running);
            disk.Fill();

            // More than what is left of the log's last page.
            var stop = new SwarmTask(ToStop("a")) { ServiceId = new string('x', 70_000) };
            await worker.ApplyAsync(Message(AssignmentsMessage.Types.Type.Complete, stop, Assigned("c")), CancellationToken.None);

            await reporter.ReachesAsync("a", TaskState.Shutdown);
            Assert.That((await reporter.ReachesAsync("c", TaskState.Rejected)).Err, Does.Contain("No space left on device"));
            Assert.That(() => database.Tasks.ContainsKey("b"), Is.False.After(20_000, 5));
            Assert.That((executor.Controllers["b"].Removes, executor.Controllers["c"].Starts), Is.EqualTo((1, 0)));
            disk.Free();
            Assert.That(() => new FileInfo(Path.Combine(disk.Path, "tasks.log")).Length, Is.GreaterThan(70_000).After(20_000, 20));
        }

        await using var again = TaskDatabase.Open(disk.Path);
        Assert.That(
            again.Tasks.Values.Select(task => $"{task.Id} {task.Task!.DesiredState} {task.Status!.State}"),
            Is.EquivalentTo(new[] { "a Shutdown Shutdown", "c Running Rejected" }));
    }

    private static SwarmTask ToStop(string id) => new(Assigned(id)) { DesiredState = TaskState.Shutdown };

    private static SwarmTask Assigned(string id) => new()
    {
        Id = id,
        DesiredState = TaskState.Running,
        Status = new TaskStatus { State = TaskState.Assigned },
    };

    private static AssignmentsMessage Message(AssignmentsMessage.Types.Type type, params SwarmTask[] tasks)
    {
        var message = new AssignmentsMessage { Type = type };
        message.Changes.Add(tasks.Select(t => new AssignmentChange { Assignment = new Assignment { Task = t } }));
        return message;
    }

    private sealed class CheckingReporter(TaskDatabase database) : IStatusReporter
    {
        private readonly ConcurrentDictionary<string, TaskStatus> _last = new();

        public ConcurrentQueue<string> Seen { get; } = new();

        public ConcurrentQueue<string> NotStored { get; } = new();

        public void Report(string taskId, TaskStatus status)
        {
            if (!status.Equals(database.Tasks[taskId].Status))
            {
                NotStored.Enqueue($"{taskId} {status.State}");
            }

            Seen.Enqueue($"{status.State} {status.Details?.Obstacle}".TrimEnd());
            _last[taskId] = status;
        }

        public async Task<TaskStatus> ReachesAsync(string taskId, TaskState state)
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
            while (!_last.TryGetValue(taskId, out var status) || status.State < state)
            {
                await Task.Delay(5, deadline.Token);
            }

            Assert.That(_last[taskId].State, Is.EqualTo(state));
            return _last[taskId];
        }
    }

    private sealed class ScriptedExecutor : IExecutor
    {
        public ConcurrentDictionary<string, ScriptedController> Controllers { get; } = new();

        public int TemporaryFailures { get; init; }

        public int FailedStops { get; init; }

        /// <summary>What every release ends with; null for success.</summary>
        public TaskCompletionSource? Releases { get; init; }

        public IReadOnlySet<string> Known { get; private set; } = new HashSet<string>();

        public NodeDescription Describe() => new() { Hostname = "scripted" };

        public ITaskController CreateController(SwarmTask task, IDependencies dependencies) =>
            Controllers[task.Id] = new ScriptedController(task.Id, TemporaryFailures, FailedStops, Releases?.Task ?? Task.CompletedTask);

        public Task RemoveLeftoversAsync(IReadOnlySet<string> taskIds, CancellationToken cancellationToken)
        {
            Known = taskIds;
            return Task.CompletedTask;
        }
    }

    private sealed class ScriptedController(string id, int temporaryFailures, int failedStops, Task release) : ITaskController
    {
        private readonly Channel<bool> _releases = Channel.CreateUnbounded<bool>();

        /// <summary>Completes when one more release has begun.</summary>
        public Task Releasing => _releases.Reader.ReadAsync().AsTask();

        public TaskCompletionSource<int> Exit { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Preparing { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Ends the preparation of the task "slow".</summary>
        public TaskCompletionSource Prepared { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Prepares { get; private set; }

        public int Starts { get; private set; }

        public int Shutdowns { get; private set; }

        public int Removes { get; private set; }

        public bool IsAlive { get => field && !Exit.Task.IsCompleted; private set; } = id == "survivor";

        public ContainerStatus? ContainerStatus => null;

        public PortStatus? PortStatus => null;

        public Task UpdateAsync(SwarmTask task, CancellationToken cancellationToken) => Task.CompletedTask;

        public Task PrepareAsync(CancellationToken cancellationToken)
        {
            Prepares++;
            Preparing.TrySetResult();
            return id == "slow" ? Prepared.Task.WaitAsync(cancellationToken)
                : id == "fatal" ? Task.FromException(new TaskException("fatal by its name"))
                : Prepares <= temporaryFailures ? Task.FromException(new TaskException("again", isTemporary: true)) : Task.CompletedTask;
        }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            Starts++;
            IsAlive = true;
            return id == "half" ? Task.FromException(new IOException("not announced")) : Task.CompletedTask;
        }

        public Task<int> WaitAsync(CancellationToken cancellationToken) => Exit.Task.WaitAsync(cancellationToken);

        public Task ShutdownAsync(CancellationToken cancellationToken)
        {
            IsAlive = ++Shutdowns <= failedStops;
            return IsAlive ? Task.FromException(new IOException("no space")) : Task.CompletedTask;
        }

        public Task ReleaseAsync(CancellationToken cancellationToken)
        {
            _releases.Writer.TryWrite(true);
            return release;
        }

        public Task RemoveAsync(CancellationToken cancellationToken)
        {
            Removes++;
            return Task.CompletedTask;
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
