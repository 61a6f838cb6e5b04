namespace SwarmNet.Manager.Dispatcher;

public sealed class PaceTests
{
    [Test]
    public void A_few_messages_go_at_once_and_then_one_in_each_interval()
    {
        var pace = new Pace(new ManualTime(), TimeSpan.FromMilliseconds(100));
        var pauses = Enumerable.Range(0, Pace.Burst + 1).Select(_ => pace.Sent().TotalMilliseconds);
        Assert.That(pauses, Is.EqualTo([.. Enumerable.Repeat(0, Pace.Burst - 1), 100, 200]));
    }
}
