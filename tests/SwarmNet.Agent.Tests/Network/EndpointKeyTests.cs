using SwarmNet.Agent.Network;

namespace SwarmNet.Agent.Tests.Network;

public class EndpointKeyTests
{
    [Test]
    public void A_key_is_64_digits_that_name_endpoint_and_generation()
    {
        var key = EndpointKey.Of(0x1a1, "net", "task");
        Assert.Multiple(() =>
        {
            Assert.That(key, Does.Match("^[0-9a-f]{48}00000000000001a1$"));
            Assert.That(EndpointKey.EndpointOf(EndpointKey.Of(7, "net", "task")).ToString(), Is.EqualTo(key[..48]));
            Assert.That(EndpointKey.EndpointOf(EndpointKey.Of(7, "net", "other")).ToString(), Is.Not.EqualTo(key[..48]));
            Assert.That(EndpointKey.EndpointOf(EndpointKey.Of(7, "other", "task")).ToString(), Is.Not.EqualTo(key[..48]));
        });
    }

    [Test]
    public void A_stock_engines_key_is_told_from_ours()
    {
        var now = (ulong)new DateTimeOffset(2500, 1, 1, 0, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        Assert.That(EndpointKey.IsStock(EndpointKey.Of(now, "net", "task")), Is.False);
        Assert.That(EndpointKey.IsStock("5f1c0e8a9b7d4c3e2a1f6b8d9c0e7a4b3d2c1f0e9a8b7c6d0e4f3a2b1c9d8e7f"), Is.True);
    }

    [Test]
    public void Of_an_endpoints_generations_the_newest_counts_in_any_order()
    {
        var random = new Random(TestSeed.Next());
        string[] newest = [EndpointKey.Of(0x200, "net", "a"), EndpointKey.Of(0x9, "net", "b"), "a stock engine's key", new string('f', 64)];
        string[] all = [.. newest, EndpointKey.Of(0x1ff, "net", "a"), EndpointKey.Of(1, "net", "a"), EndpointKey.Of(0x8, "net", "b")];
        for (var i = 0; i < 50; i++)
        {
            random.Shuffle(all);
            Assert.That(EndpointKey.Newest(all, k => k), Is.EquivalentTo(newest), string.Join(' ', all));
        }
    }
}
