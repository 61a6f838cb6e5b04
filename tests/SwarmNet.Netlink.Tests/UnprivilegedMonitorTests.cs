using System.Runtime.InteropServices;
using SwarmNet.Netlink.Route;

namespace SwarmNet.Netlink;

[TestFixture]
public sealed partial class UnprivilegedMonitorTests
{
    [Test]
    public void A_route_monitor_opens_without_capabilities()
    {
        // Capabilities belong to a thread, and this one ends with the test.
        Exception? failure = null;
        var thread = new Thread(() =>
        {
            try
            {
                const uint Version3 = 0x20080522;
                Assert.That(capset([Version3, 0], new uint[6]), Is.Zero);
                RtnetlinkMonitor.Open(RtnetlinkGroups.Neighbour).Dispose();
            }
            catch (Exception error)
            {
                failure = error;
            }
        });
        thread.Start();
        thread.Join();

        Assert.That(failure, Is.Null);
    }

    [LibraryImport("libc")]
    private static partial int capset(ReadOnlySpan<uint> header, ReadOnlySpan<uint> data);
}
