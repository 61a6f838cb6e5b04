using System.Net.Sockets;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>The fast path on Debian 12's own kernel, which lacks tcx.</summary>
[GuestFixture]
public sealed class FastPathGuestTests
{
    [Test]
    public async Task It_carries_IPv4_and_IPv6()
    {
        Assert.That(FastPath.WhyNot, Is.Null);
        using var lab = new FastPathLab(FastPathLab.LongLease);
        TestContext.Out.WriteLine(lab.Hosts[0].FastPath!.Features);
        lab.AddIPv6("a", "c");
        var connections = new[] { await lab.ConnectAsync("a", "c"), await lab.ConnectAsync("a", "c", "fd00::c") };
        await AssertFastAsync();

        // With little data, because the guest's processor is emulated.
        async Task AssertFastAsync()
        {
            foreach ((Socket client, Socket server) in connections)
            {
                FastPathCounts before = lab.Hosts[0].Demo.FastPathCounts!.Value;
                foreach (int length in (int[])[1, 1, 30_000, 30_000, 30_000])
                {
                    await MeshLab.CarryAsync(client, server, length);
                    await MeshLab.CarryAsync(server, client, length);
                }

                FastPathCounts after = lab.Hosts[0].Demo.FastPathCounts!.Value;
                Assert.That(Math.Min(after.Sent - before.Sent, after.Received - before.Received), Is.GreaterThan(2));
            }

            TestContext.Out.WriteLine(string.Join(' ', lab.Hosts[0].FastPath!.Statistics!.Misses));
        }
    }
}
