using SwarmNet.Netlink.WireGuard;

namespace SwarmNet.Overlay.WireGuard;

/// <summary>The mesh on Debian 12's own kernel, which has WireGuard.</summary>
[GuestFixture]
[Category("Long")]
public sealed class PeerMeshGuestTests
{
    [Test]
    public async Task The_kernels_WireGuard_relays_punches_holes_and_rotates_keys()
    {
        await using var lab = new NatLab(1, 3, 4, 5, 6);
        await PeerMeshTests.AssertBestPathsAsync(lab);
        Assert.That(lab.Net.Exec("h1", "ip -details link"), Does.Contain("wireguard"));

        // An emulated processor is too slow to rotate without loss.
        lab.NextKeys[5] = WireGuardSecret.Generate();
        lab.ApplyAll();
        await lab.UntilAsync(() => lab.Meshes[5].PrivateKey == lab.NextKeys[5], "the key has changed");
        await lab.UntilAsync(
            () => lab.Hosts.All(host => lab.Net.Exec($"h{host}", "wg show all allowed-ips")
                .Contains($"{PeerMesh.PublicKeyOf(lab.NextKeys[5])}", StringComparison.Ordinal) == (host != 5)),
            "the peers have followed");
        await lab.AllUpAsync();
        await PeerMeshTests.AssertAllAnswerAsync(lab);
    }
}
