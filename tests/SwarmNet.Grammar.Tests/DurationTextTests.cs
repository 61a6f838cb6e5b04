namespace SwarmNet.Grammar.Tests;

/// <summary>Except for days, the expected values and messages are those of Go's <c>time.ParseDuration</c>.</summary>
public sealed class DurationTextTests
{
    [TestCase("0", 0L)]
    [TestCase("-0", 0L)]
    [TestCase("+5s", 5_000_000_000)]
    [TestCase("1.s", 1_000_000_000L)]
    [TestCase(".5ms", 500_000L)]
    [TestCase("-1h30m", -5_400_000_000_000)]
    [TestCase("1us1\u00b5s1\u03bcs1ns", 3001L)]
    [TestCase("0.5ns0.5ns", 0L)]
    [TestCase("0.3333333333333333333333333333333333333333h", 1_200_000_000_000)]
    [TestCase("9223372036854775807ns", long.MaxValue)]
    [TestCase("-9223372036854775808ns", long.MinValue)]
    [TestCase("1.5d1h", 133_200_000_000_000)]
    public void A_duration_is_read_and_survives_formatting(string text, long nanoseconds)
    {
        Assert.That(DurationText.Parse(text), Is.EqualTo(nanoseconds));
        Assert.That(DurationText.Parse(DurationText.Format(nanoseconds)), Is.EqualTo(nanoseconds));
        Assert.That((DurationText.TryParse(text, out var time), time.Ticks), Is.EqualTo((true, nanoseconds / 100)));
    }

    [TestCase("", "invalid duration")]
    [TestCase("-", "invalid duration")]
    [TestCase(".s", "invalid duration")]
    [TestCase(" 1s", "invalid duration")]
    [TestCase("9223372036854775808ns", "invalid duration")]
    [TestCase("9223372036854775807ns1ns", "invalid duration")]
    [TestCase("999999999999999999999999999999999999999999h", "invalid duration")]
    [TestCase("00", "missing unit in duration")]
    [TestCase("1.2.3s", "missing unit in duration")]
    [TestCase("1h5", "missing unit in duration")]
    [TestCase("1w", "unknown unit \"w\" in duration")]
    [TestCase("1h-5m", "unknown unit \"h-\" in duration")]
    public void Anything_else_gets_the_message_of_Go(string text, string error) =>
        Assert.That(() => DurationText.Parse(text), Throws.TypeOf<FormatException>().With.Message.EqualTo($"time: {error} \"{text}\""));

    [TestCase("10675199d", true)]
    [TestCase("-10675199d", true)]
    [TestCase("10675200d", false)]
    public void A_TimeSpan_has_a_wider_range(string text, bool fits) => Assert.That(DurationText.TryParse(text, out _), Is.EqualTo(fits));
}
