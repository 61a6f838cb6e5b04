using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;

namespace SwarmNet.Engine.Tests.Containers;

public sealed class JsonLogLineTests
{
    private static readonly DateTimeOffset s_time = new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero).AddTicks(1234567);

    [Test]
    public void Attributes_are_in_each_line_for_log_shippers()
    {
        var output = new ArrayBufferWriter<byte>();
        JsonLogLine.Write(output, "a\n"u8, JsonLogLine.Suffix("stdout", s_time, """{"tag":"web"}"""));

        Assert.That((string?)JsonNode.Parse(output.WrittenSpan)!["attrs"]!["tag"], Is.EqualTo("web"));
        Assert.That(JsonLogLine.TryParse(output.WrittenSpan, out _), Is.True);
    }

    [Test]
    public void A_line_is_written_as_Docker_writes_it() => Assert.That(
        Encoding.UTF8.GetString(Write("say \"ö\"\n"u8)), Is.EqualTo("""{"log":"say \"ö\"\n","stream":"stderr","time":"2026-01-02T03:04:05.123456700Z"}""" + "\n"));

    [Test]
    public void Any_bytes_make_one_line_of_JSON_that_is_read_back_as_their_text()
    {
        var random = new Random(TestSeed.Next());
        for (var i = 0; i < 2000; i++)
        {
            var bytes = random.GetItems<byte>([.. "a\"\\\n\0\u001b<ö€😀"u8, 0xff, 0xed, 0xa0], random.Next(40));
            var line = Write(bytes);
            Assert.That(Array.IndexOf(line, (byte)'\n'), Is.EqualTo(line.Length - 1));
            Assert.That((string?)JsonNode.Parse(line)!["log"], Is.EqualTo(Encoding.UTF8.GetString(bytes)));
            Assert.That(JsonLogLine.TryParse(line, out var entry), Is.True);
            Assert.That((entry.IsError, entry.Time, Encoding.UTF8.GetString(entry.Line.Span)), Is.EqualTo((true, s_time, Encoding.UTF8.GetString(bytes))));
        }
    }

    [TestCase("")]
    [TestCase("[1]")]
    [TestCase("""{"log":"cut""")]
    [TestCase("""{"log":null,"stream":"stdout","time":"2026-01-02T03:04:05Z"}""")]
    [TestCase("""{"log":"\ud800","stream":"stdout","time":"2026-01-02T03:04:05Z"}""")]
    [TestCase("""{"log":"a","stream":"stdout","time":"noon"}""")]
    public void A_damaged_line_is_none(string line) => Assert.That(JsonLogLine.TryParse(Encoding.UTF8.GetBytes(line), out _), Is.False);

    [Test]
    public void Writing_allocates_nothing()
    {
        var (output, suffix, least) = (new ArrayBufferWriter<byte>(4096), JsonLogLine.Suffix("stdout", s_time), long.MaxValue);
        for (var round = 0; round < 5; round++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            JsonLogLine.Write(output, "say \"ö\"\n"u8, suffix);
            least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        Assert.That(least, Is.Zero);
    }

    private static byte[] Write(ReadOnlySpan<byte> text)
    {
        var output = new ArrayBufferWriter<byte>();
        JsonLogLine.Write(output, text, JsonLogLine.Suffix("stderr", s_time));
        return output.WrittenSpan.ToArray();
    }
}
