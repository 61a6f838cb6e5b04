using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon.Tests;

/// <summary>Without the handler, each of these tests ends the test host.</summary>
[NonParallelizable]
public sealed class BackgroundFailureTests
{
    [Test]
    public void An_exception_that_ends_a_thread_is_a_problem_that_names_the_thread()
    {
        var problems = new NodeProblems();
        using var failures = new BackgroundFailures(problems, NullLogger.Instance);
        FailOnThread("fast path flows");

        var problem = problems.Current.Single();
        Assert.That(problem.Subject, Is.EqualTo("thread \"fast path flows\""));
        Assert.That(problem.Text, Does.Contain("InvalidOperationException").And.EndWith("out of order"));
        Assert.That((problem.IsWarning, problem.AffectsAllTasks), Is.EqualTo((false, true)));
    }

    [Test]
    [CancelAfter(60_000)]
    public async Task An_exception_in_a_timer_is_a_problem_and_does_not_keep_the_daemon_from_stopping(CancellationToken cancellationToken)
    {
        var problems = new NodeProblems();
        using var failures = new BackgroundFailures(problems, NullLogger.Instance);
        var changed = problems.Changed;
        using var timer = new Timer(_ => throw new FormatException("no such time"), null, 0, Timeout.Infinite);

        await changed.WaitAsync(cancellationToken);
        Assert.That(problems.Current.Single().Text, Does.EndWith("no such time"));

        var disposed = timer.DisposeAsync().AsTask();
        await BackgroundFailures.AwaitStopAsync(disposed, problems, new NoDelays()).WaitAsync(cancellationToken);
    }

    [Test]
    public void Repeated_failures_count_once_and_different_ones_are_limited()
    {
        var problems = new NodeProblems();
        using var failures = new BackgroundFailures(problems, NullLogger.Instance);
        FailOnThread("again");
        FailOnThread("again");
        Assert.That(problems.Current, Has.Count.EqualTo(1));

        for (var i = 0; i < 2 * BackgroundFailures.MaxCount; i++)
        {
            FailOnThread($"thread {i}");
        }

        Assert.That(problems.Current, Has.Count.EqualTo(BackgroundFailures.MaxCount));
    }

    private static void FailOnThread(string name)
    {
        var thread = new Thread(() => throw new InvalidOperationException("out of order")) { Name = name, IsBackground = true };
        thread.Start();
        thread.Join();
    }

    private sealed class NoDelays : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
