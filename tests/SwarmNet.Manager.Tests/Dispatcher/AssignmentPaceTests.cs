namespace SwarmNet.Manager.Dispatcher;

public sealed class AssignmentPaceTests
{
    [Test]
    public void A_few_messages_go_at_once_and_then_one_in_each_interval()
    {
        var pace = new AssignmentPace(new ManualTime());
        Assert.That(Enumerable.Range(0, 5).Select(_ => pace.Sent().TotalMilliseconds), Is.EqualTo(new[] { 0, 0, 0, 100, 200 }));
    }
}
