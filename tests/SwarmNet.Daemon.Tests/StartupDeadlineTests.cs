namespace SwarmNet.Daemon.Tests;

public sealed class StartupDeadlineTests
{
    [Test]
    [CancelAfter(60_000)]
    public async Task A_start_that_does_not_end_is_given_up_with_a_reason(CancellationToken cancellationToken)
    {
        var message = new TaskCompletionSource<string>();
        using var deadline = StartupDeadline.Start(new DaemonOptions { DataRoot = "/slow" }, new ImmediateTime(), message.SetResult);
        Assert.That(await message.Task.WaitAsync(cancellationToken), Does.Contain("has not started within 280 s").And.Contain("/slow"));
    }

    private sealed class ImmediateTime : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
