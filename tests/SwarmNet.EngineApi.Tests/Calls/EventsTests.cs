using System.Text;
using SwarmNet.Features;
using SwarmNet.Features.Volumes;

namespace SwarmNet.EngineApi.Tests.Calls;

public sealed class EventsTests
{
    [TestCase("{\"Bytes\":1}\r\n{\"Bytes\":2,\"ID\":\"a\"}\r\n")]
    [TestCase("data: {\"Bytes\":1}\n\ndata: {\"Bytes\":2,\"ID\":\"a\"}\n\n")]
    public void Progress_comes_before_the_end(string stream)
    {
        List<long?> progress = [];
        Assert.That(Follow(stream, progress), Is.EqualTo(new TransferEvent(Bytes: 2, ID: "a")));
        Assert.That(progress, Is.EqualTo([1]));
    }

    [TestCase("")]
    [TestCase("{\"Bytes\":1}\n")]
    [TestCase("{\"ID\":\"a\"}")]
    public void A_closed_connection_is_no_end(string stream) => Assert.Throws<EndOfStreamException>(() => Follow(stream, []));

    [Test]
    public void An_event_has_a_limit() =>
        Assert.Throws<EndOfStreamException>(() => Follow($"{{\"ID\":\"{new string('a', 20_000)}\"}}\n", []));

    [Test]
    public void An_error_is_thrown_even_beside_an_end() =>
        Assert.That(() => Follow("{\"ID\":\"a\",\"Error\":\"no room\"}\n", []), Throws.TypeOf<ApiException>().With.Message.EqualTo("no room"));

    private static TransferEvent Follow(string stream, List<long?> progress)
    {
        using var events = new Events<TransferEvent>(new MemoryStream(Encoding.UTF8.GetBytes(stream)), FeatureJson.Wire, 8 << 10, error => error);
        return events.Follow(next => progress.Add(next.Bytes));
    }
}
