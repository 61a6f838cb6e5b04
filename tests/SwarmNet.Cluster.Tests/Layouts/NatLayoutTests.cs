namespace SwarmNet.Cluster.Tests.Layouts;

/// <summary>Two sites behind 1:1 NAT without hairpinning. Both hosts are managers, so that Raft crosses the NAT too.</summary>
[Category("Long")]
[Parallelizable]
public sealed class NatLayoutTests() : LayoutChecks("nat")
{
    private protected override int Managers => 2;

    /// <summary>The router finishes the checksums that its hosts leave to their cards, as a hypervisor does for its guests.</summary>
    private protected override async Task PrepareHostAsync(LayoutHost host) =>
        (await Swarm.InNetworkAsync("outside", "ethtool", "-K", host.Name, "tx", "off")).Ok();

    [Test]
    public async Task Nodes_are_known_by_their_public_addresses_and_each_manager_reaches_every_node()
    {
        foreach (var host in Hosts)
        {
            var node =
                await Lab.SwarmAsync(host.Name, "node", "inspect", "--format", "{{.Status.Addr}} {{.ManagerStatus.Addr}}", host.Name);
            Assert.That(node.Ok().Text, Is.EqualTo($"{host.AdvertiseAddr} {host.AdvertiseAddr}:2377"));
            Assert.That((await Lab.SwarmAsync(host.Name, "doctor")).Text, Does.Contain("2 nodes and 1 pair examined"));
        }
    }
}
