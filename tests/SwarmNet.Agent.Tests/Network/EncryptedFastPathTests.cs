using SwarmNet.Engine.Tests;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Acceleration;

namespace SwarmNet.Agent.Tests.Network;

/// <summary>The fast path would bypass IPsec. <see cref="NewerKernelTests"/> repeats this on a kernel with tcx.</summary>
[GuestFixture, Category("Long")]
public sealed class EncryptedFastPathTests
{
    [Test]
    public async Task Only_a_plain_network_takes_the_fast_path()
    {
        using var folder = new TemporaryFolder();
        using var links = Rtnetlink.Open();
        var plain = EncryptedTasks.Task("t2", "n2", isEncrypted: false);
        plain.Networks[0].Network.DriverState.Options["com.docker.network.driver.overlay.vxlanid_list"] = "4098";
        await using var network = EncryptedTasks.Open(folder);
        try
        {
            await network.UseTablesAsync(new MemoryTables(), default);
            await network.CreateSandboxAsync(EncryptedTasks.Task("t1", "n1", isEncrypted: true), "c1", default);
            await network.CreateSandboxAsync(plain, "c2", default);

            // Networks are put on the fast path in the order in which they were opened.
            Assert.That(FastPath.WhyNot, Is.Null);
            string[] expected = ["swarm_fp001002"];
            using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
            await Eventually.UntilAsync(() => expected.All(name => links.FindLink(name) is not null), deadline.Token);
            Assert.That(links.GetLinks().Select(link => link.Name).Where(name => name.StartsWith("swarm_fp", StringComparison.Ordinal)),
                Is.EqualTo(expected));
        }
        finally
        {
            await network.ResetAsync(default);
        }
    }
}
