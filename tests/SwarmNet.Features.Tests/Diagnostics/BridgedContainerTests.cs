using SwarmNet.Engine.Containers;
using SwarmNet.Features.Diagnostics.Doctor;

namespace SwarmNet.Features.Tests.Diagnostics;

internal sealed class BridgedContainerTests
{
    [TestCase("default", "closed", true)]
    [TestCase("bridge", "open closed", true)]
    [TestCase("default", "overlay", true)]
    [TestCase("default", "open", false)]
    [TestCase("default", "bridge closed", false)]
    [TestCase("closed", "closed", false)]
    public void A_container_on_an_internal_network_and_an_unlisted_bridge_is_named(string mode, string listed, bool isNamed)
    {
        var networks = listed.Split(' ').ToDictionary(key => key, _ => new EndpointRequest());
        var container = new ContainerRecord
        {
            Id = "a",
            State = ContainerState.Running,
            Config = new() { Name = "db", Host = new() { NetworkMode = mode, Networks = networks } },
            Endpoints = listed == "overlay" ? [new("overlay", "id", []) { Lease = new("task", IsInternal: true, IsLan: false) }] : [],
        };
        Assert.That(BridgedContainers.Among([container], key => key == "closed"), isNamed ? Is.EqualTo(["db"]) : Is.Empty);
    }

    [Test]
    public void A_node_cannot_put_a_command_into_the_remedy() => Assert.That(
        BridgedContainers.Findings("n1", ["db", "x; reboot", "--force", null!]).Select(finding => finding.Printable().Remedies.Single().Command),
        Is.EqualTo(["swarm network disconnect bridge db"]));
}
