using SwarmNet.Manager.Control;
using SwarmNet.Manager.Tests;
using SwarmNet.Protocol;

namespace SwarmNet.Features.Tests.Diagnostics;

internal sealed class AuxiliaryAddressTests : WhyFixture
{
    [Test]
    public async Task Nobody_gets_one_also_after_an_election_and_when_the_network_is_full()
    {
        var network = await CreateAsync("192.168.0.0/28", "192.168.0.2", "192.168.0.9");
        await CreateAsync(Specs.Replicated("web", 2, network.Id));
        Assert.That(Named("web").Endpoint.VirtualIps.Single().Addr, Is.EqualTo("192.168.0.3/28"));

        Swarm.Elect();
        await UpdateAsync("web", spec => spec.Replicated.Replicas = 12);
        Pass(2);
        var held = Swarm.View.Tasks.All.SelectMany(task => task.Networks).Concat(Swarm.View.Nodes.All.SelectMany(node => node.Attachments))
            .Where(end => end.Network.Id == network.Id).SelectMany(end => end.Addresses);
        Assert.That(held, Is.EquivalentTo(Enumerable.Range(4, 11).Where(last => last != 9).Select(last => $"192.168.0.{last}/28")));
        Assert.That(Page(Ask.Of(Swarm.View.Networks.Get(network.Id)!)), Does.Contain("free addresses: 0"));
    }

    [TestCase("192.168.0.0/28", "192.168.0.16", "does not contain auxiliary address 192.168.0.16")]
    [TestCase("192.168.0.0/28", "printer", "does not contain auxiliary address printer")]
    [TestCase("", "192.168.0.2", "invalid subnet")]
    public void One_outside_its_subnet_is_refused(string subnet, string address, string error) =>
        Assert.That(() => CreateAsync(subnet, address), Throws.TypeOf<ControlException>().With.Message.Contains(error));

    [Test]
    public async Task Their_number_is_bounded()
    {
        await CreateAsync("192.168.0.0/16", [.. Enumerable.Range(0, 256).Select(i => $"192.168.{i}.7")]);
        Assert.That(() => CreateAsync("172.20.0.0/15", [.. Enumerable.Range(0, 257).Select(i => $"172.20.{i / 2}.{7 + (i % 2)}")]), Throws.Exception.With.Message.Contains("can have 256"));
    }

    private Task<Network> CreateAsync(string subnet, params string[] auxiliary) => new ControlApi(Swarm.Store).CreateNetworkAsync(
        new() { Annotations = new() { Name = "net" }, Ipam = new() { Configs = { new IPAMConfig { Subnet = subnet, Reserved = { auxiliary.ToDictionary(address => address) } } } } }, default);
}
