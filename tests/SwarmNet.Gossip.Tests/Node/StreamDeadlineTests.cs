using SwarmNet.Gossip.Node;

namespace SwarmNet.Gossip.Tests;

public sealed class StreamDeadlineTests
{
    [Test]
    public void The_timeout_of_a_profile_starts_again_with_each_64_KiB()
    {
        Assert.That(Restarts(GossipProfile.Fast, 63), Is.Empty);
        Assert.That(Restarts(GossipProfile.Fast with { GossipNodes = 2 }, 64), Is.EqualTo([10]));
        Assert.That(Restarts(GossipProfile.Wan, 130), Is.EqualTo([30, 30]));
    }

    [Test]
    public void A_timeout_that_a_program_has_set_is_for_the_whole_exchange() =>
        Assert.That(Restarts(GossipProfile.Lan with { StreamTimeout = TimeSpan.FromSeconds(10) }, 1000), Is.Empty);

    private static List<int> Restarts(GossipProfile profile, int kibibytes)
    {
        List<int> seconds = [];
        StreamDeadline deadline = new(profile, timeout => seconds.Add(timeout.Seconds), CancellationToken.None);
        for (var i = 0; i < kibibytes; i++)
        {
            deadline.Moved(1024);
        }

        return seconds;
    }
}
