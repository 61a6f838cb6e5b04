using System.Net;
using System.Net.Sockets;
using SwarmNet.Netlink.Route;
using SwarmNet.Netlink.WireGuard;
using SwarmNet.Overlay.Kernel;
using SwarmNet.Overlay.Mesh;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>The fast path on Debian 12's own kernel, which lacks tcx and has WireGuard and flow tables.</summary>
[GuestFixture]
[Category("Long")]
public sealed class FastPathGuestTests
{
    [Test]
    public async Task It_runs_over_Ethernet_and_over_WireGuard()
    {
        Assert.That(FastPath.WhyNot, Is.Null);
        using var lab = new FastPathLab(FastPathLab.LongLease);
        TestContext.Out.WriteLine(lab.Hosts[0].FastPath!.Features);
        lab.AddIPv6("a", "c");
        var connections = new[] { await lab.ConnectAsync("a", "c"), await lab.ConnectAsync("a", "c", "fd00::c") };
        await AssertFastAsync();

        WireGuardSocket[] sockets = [.. lab.Hosts.Select(AddWireGuard)];
        for (int own = 0, other = 1; own < 2; own++, other--)
        {
            sockets[own].Execute(sockets[own].NewBatch().SetPeer("wg0", new WireGuardPeer
            {
                PublicKey = sockets[other].GetDevice("wg0").PublicKey!.Value,
                Endpoint = IPEndPoint.Parse($"10.98.0.{other + 1}:51000"),
                AllowedAddresses = [IPNetwork.Parse("10.99.0.0/24")],
            }));
        }

        lab.MoveUplinks("wg0");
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

        WireGuardSocket AddWireGuard(TestHost host)
        {
            using Rtnetlink links = Rtnetlink.Open(host.Namespace);
            links.Execute(new RtnetlinkBatch().AddLink(new WireGuardSpec { Name = "wg0", Mtu = 1500 }));
            WireGuardSocket socket = lab.Net.Own(WireGuardSocket.Open(host.Namespace));
            socket.Execute(socket.NewBatch().SetDevice("wg0", WireGuardSecret.Generate(), listenPort: 51_000));
            return socket;
        }
    }

    [Test]
    public async Task A_connection_to_a_published_port_takes_it_beside_the_flow_table()
    {
        await using var lab = new MeshLab();
        (Socket client, Socket server) = await FastMeshTests.ConnectAsync(lab, entry: 2);
        await MeshLab.CarryAsync(client, server, 30_000);
        await MeshLab.CarryAsync(server, client, 30_000);
        Assert.That(lab.Net.Exec("host2", "nft list flowtables"), Does.Contain("swarmnet_flows"));
    }
}
