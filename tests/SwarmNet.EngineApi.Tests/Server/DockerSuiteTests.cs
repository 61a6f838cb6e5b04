using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>Answers that Docker's own integration tests expect.</summary>
[TestFixture]
internal sealed class DockerSuiteTests
{
    private const string IPv6Option = "com.docker.network.enable_ipv6";

    [Test]
    public async Task Options_requests_succeed([Values("/", "/v1.47/containers/json")] string path)
    {
        await using var engine = await TestEngine.StartAsync();

        var (status, body, _) = await engine.SendAsync("OPTIONS", path);

        Assert.That((status, body), Is.EqualTo((200, "")));
    }

    [Test]
    public async Task The_mac_address_asked_for_on_the_first_network_is_also_in_the_config()
    {
        var container = ContainerTests.Running;
        var networks = new Dictionary<string, EndpointRequest> { ["bridge"] = new() { MacAddress = "02:42:ac:11:00:42" } };
        var containers = new FakeContainers(container with { Config = container.Config with { Host = new() { Networks = networks } } });
        await using var engine = await TestEngine.StartAsync(null, options => options with { Containers = containers });

        var inspected = JsonElement.Parse((await engine.SendAsync("GET", $"/containers/{container.Id}/json")).Body);

        Assert.That(inspected.GetProperty("Config").GetProperty("MacAddress").GetString(), Is.EqualTo("02:42:ac:11:00:42"));
    }

    [Test]
    public async Task The_ipv6_address_of_the_first_network_is_also_in_the_network_settings()
    {
        var container = ContainerTests.Running with { Endpoints = [new("bridge", "n1", ["172.18.0.2/16", "fd00::2/64"])] };
        await using var engine = await TestEngine.StartAsync(null, options => options with { Containers = new FakeContainers(container) });

        var inspected = JsonElement.Parse((await engine.SendAsync("GET", $"/containers/{container.Id}/json")).Body);

        var settings = inspected.GetProperty("NetworkSettings");
        Assert.That($"{settings.GetProperty("GlobalIPv6Address")}/{settings.GetProperty("GlobalIPv6PrefixLen")}", Is.EqualTo("fd00::2/64"));
    }

    [TestCase("true", "", true)]
    [TestCase("true", ",\"EnableIPv6\":false", false)]
    [TestCase("true", $",\"Options\":{{\"{IPv6Option}\":\"false\"}}", false)]
    [TestCase("false", $",\"Options\":{{\"{IPv6Option}\":\"1\"}}", true)]
    [TestCase("false", $",\"Options\":{{\"{IPv6Option}\":\"maybe\"}}", null)]
    public async Task IPv6_is_enabled_by_the_field_then_the_option_then_the_default(string byDefault, string members, bool? hasIPv6)
    {
        var networks = new FakeNetworks { BridgeDefaults = { [IPv6Option] = byDefault } };
        await using var engine = await TestEngine.StartAsync(null, options => options with { Networks = networks });

        var (status, body, _) = await engine.SendAsync("POST", "/networks/create", $"{{\"Name\":\"mine\"{members}}}");

        Assert.That(status, Is.EqualTo(hasIPv6 is null ? 400 : 201), body);
        Assert.That(networks.Made?.IPv6Subnet.StartsWith("fd", StringComparison.Ordinal), Is.EqualTo(hasIPv6));
    }
}
