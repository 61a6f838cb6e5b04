namespace SwarmNet.WireGuard;

/// <summary>The mesh on Debian 12's own kernel, which has WireGuard.</summary>
[GuestFixture]
[Category("Long")]
public sealed class PeerMeshGuestTests
{
    [Test]
    public async Task The_kernels_WireGuard_relays_and_punches_holes()
    {
        await using var lab = new NatLab(1, 3, 4, 5, 6);
        await PeerMeshTests.AssertBestPathsAsync(lab);
        Assert.That(lab.Net.Exec("h1", "ip -details link"), Does.Contain("wireguard"));
    }

    /// <summary>The emulated processor is load enough.</summary>
    [Test]
    public async Task Twenty_rotations_of_the_kernels_keys_lose_no_ping()
    {
        await using var lab = new NatLab(1, 3, 5);
        lab.Net.Exec("r5", "modprobe tun");
        lab.Net.Script("r5", "nft insert rule ip home out oifname eth0 ip daddr 203.0.113.1 udp sport 7945 snat to 203.0.113.5:7000");
        await PeerMeshTests.AssertRotationsLoseNothingAsync(lab, rotations: 20, busyThreads: 0);
    }
}
