namespace SwarmNet.Cluster.Tests;

/// <summary>What happens to the only manager's host: its address is late.</summary>
[Category("Kernel")]
[Category("Slow")]
[Parallelizable(ParallelScope.All)]
public sealed class HostChangeTests
{
    [Test]
    public async Task A_manager_whose_address_is_not_up_yet_says_so_and_starts_when_it_is()
    {
        await using var lab = await LabHarness.UpAsync(1, "late-address");
        await AddressAsync("add");
        (await lab.SwarmAsync("node1", "init", "--listen-addr", "10.77.0.50", "--advertise-addr", "10.77.0.50")).Ok();
        (await lab.LabAsync(60, "stop", "node1")).Ok();
        await AddressAsync("delete");
        await lab.StartAsync("node1");

        foreach (var command in (string[])["why", "doctor", "service ls", "init --advertise-addr 10.77.0.11"])
        {
            var said = (await lab.SwarmAsync("node1", command.Split(' '))).Error;
            Assert.That(said, Does.Contain("no longer has the address 10.77.0.50").And.Not.Match("swarm (init|leave)\""), command);
        }

        await AddressAsync("add");
        await lab.NodesAsync("node1", ["node1 Ready Leader"]);

        async Task AddressAsync(string verb) => (await lab.OnAsync("node1", "ip", "address", verb, "10.77.0.50/32", "dev", "eth0")).Ok();
    }
}
