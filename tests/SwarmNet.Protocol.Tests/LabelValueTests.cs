namespace SwarmNet.Protocol.Tests;

public sealed class LabelValueTests
{
    [TestCase("0", 0)]
    [TestCase("250ms", 0.25)]
    [TestCase("1h30m5s", 5405)]
    [TestCase("1.5s", 1.5)]
    [TestCase("2d", 172_800)]
    public void Times_are_read(string text, double seconds) => Assert.That(Read(text), Is.EqualTo(TimeSpan.FromSeconds(seconds)));

    [Test]
    public void Others_are_refused_with_what_would_be_right([Values("", "5", "-1s", "1.5", "1s\n", "2d1ms", "999999999999d", "9999999999999s")] string text) =>
        Assert.That(() => Read(text), Throws.TypeOf<FormatException>().With.Message.EndsWith("where a time such as 90s or 1h30m, of at most 2d, is expected"));

    private static TimeSpan? Read(string text) => LabelValue.Duration(new Dictionary<string, string> { ["x"] = text }, "x", TimeSpan.FromDays(2));
}
