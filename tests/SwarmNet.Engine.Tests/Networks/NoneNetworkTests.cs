using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Networks;

namespace SwarmNet.Engine.Tests.Networks;

[TestFixture]
[Category("Kernel")]
public sealed class NoneNetworkTests
{
    [Test]
    public async Task A_container_has_an_endpoint_without_addresses_until_it_is_disconnected()
    {
        using var folder = new TemporaryFolder();
        await using var edge = new HostEdge(new() { GatewayBridge = "never_made" }, NullLogger<HostEdge>.Instance);
        await using var networks = new LocalNetworks(
            new() { StateFolder = folder["networks"], NamespaceFolder = folder["containers"] },
            edge,
            TimeProvider.System,
            NullLogger<LocalNetworks>.Instance);
        var none = networks.List().Single(network => network.Name == "none");
        try
        {
            var joined = await networks.JoinAsync(Container(isOnNone: true), default);
            Assert.That(joined.Endpoints.Select(end => (end.NetworkId, end.Addresses.Count)), Is.EqualTo([(none.Id, 0)]));
            Assert.That((await networks.ChangeAsync(Container(isOnNone: false), default)).Endpoints, Is.Empty);
        }
        finally
        {
            await networks.LeaveAsync("alone", default);
        }

        static ContainerRecord Container(bool isOnNone) => new()
        {
            Id = "alone",
            Config = new() { Host = new() { NetworkMode = "none", IsOnNone = isOnNone } },
            State = ContainerState.Created,
        };
    }
}
