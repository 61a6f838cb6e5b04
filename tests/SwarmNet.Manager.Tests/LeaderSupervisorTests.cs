using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager;

[CancelAfter(30_000)]
public sealed class LeaderSupervisorTests
{
    [Test]
    public async Task Failed_work_is_a_problem_of_the_node_and_starts_again(CancellationToken cancellationToken)
    {
        var (problems, time, starts) = (new NodeProblems(), new Dispatcher.ManualTime(), 0);
        await using var supervisor = new LeaderSupervisor(problems, time, NullLogger.Instance);
        var reported = problems.Changed;

        // A timeout inside the work is a failure too, although it looks like the end of the term.
        supervisor.Start("sweeper", token =>
            Interlocked.Increment(ref starts) == 1 ? throw new OperationCanceledException("no broom") : Task.Delay(-1, token));
        await reported.WaitAsync(cancellationToken);
        Assert.That(problems.Current.Single().Subject, Is.EqualTo("the leader's sweeper"));
        Assert.That(problems.Current.Single().Text, Does.EndWith("no broom"));

        while (Volatile.Read(ref starts) < 2 || problems.Current.Count > 0)
        {
            time.Advance(TimeSpan.FromSeconds(10));
            await Task.Delay(1, cancellationToken);
        }

        Assert.That(starts, Is.EqualTo(2));
    }

    [Test]
    public async Task A_problem_lasts_while_the_failures_do_and_ends_with_the_term()
    {
        var (problems, time) = (new NodeProblems(), new Dispatcher.ManualTime());
        await using (var supervisor = new LeaderSupervisor(problems, time, NullLogger.Instance))
        {
            supervisor.Report("deposed", StoreException.NotLeader());
            for (var round = 0; round < 3; round++)
            {
                supervisor.Report("sweeper", new InvalidOperationException());
                time.Advance(TimeSpan.FromSeconds(50));
                Assert.That(problems.Current, Has.Count.EqualTo(1));
            }
        }

        Assert.That(problems.Current, Is.Empty);
    }
}
