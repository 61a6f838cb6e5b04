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
    public async Task Only_a_new_container_is_refused_an_alias_on_the_default_bridge([Values] bool isNew)
    {
        var container = ContainerTests.Running with { Config = new() { Name = "web", Host = new() { RefusesDefaultAliases = isNew } } };
        var containers = new FakeContainers(container with { Endpoints = [] });
        await using var engine = await TestEngine.StartAsync(
            null, options => options with { Containers = containers, Networks = new FakeNetworks() });

        var (status, body, _) =
            await engine.SendAsync("POST", "/networks/bridge/connect", """{"Container":"web","EndpointConfig":{"Aliases":["a"]}}""");

        Assert.That(status, Is.EqualTo(isNew ? 400 : 200), body);
    }

    [Test]
    public async Task An_exec_goes_with_its_container_once_its_exit_code_was_read()
    {
        ContainerRecord[] all = [ContainerTests.Running];
        await using var engine = await TestEngine.StartAsync(null, options => options with { Containers = new FakeContainers(all) });
        var created = await engine.SendAsync("POST", $"/containers/{all[0].Id}/exec", """{"Cmd":["sh"]}""");
        var path = "/exec/" + JsonElement.Parse(created.Body).GetProperty("Id").GetString();
        await engine.SendAsync("POST", path + "/start", """{"Detach":true}""");
        all[0] = all[0] with { Id = "another" };

        await Assert.ThatAsync(
            async () => (await engine.SendAsync("GET", path + "/json")).Body, Does.Contain("\"CanRemove\":true").After(30_000, 10));
        Assert.That((await engine.SendAsync("GET", path + "/json")).Status, Is.EqualTo(404));
    }

    [Test]
    public void A_stopped_container_has_no_memory_limit_in_its_stats()
    {
        var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            Runtime.StatsJson.Write(json, ContainerTests.Running, (default, new ContainerStats()), null);
            json.WriteEndObject();
        }

        Assert.That(JsonElement.Parse(text.ToArray()).GetProperty("memory_stats").GetProperty("limit").GetInt64(), Is.Zero);
    }

    [TestCase("1.45", "daemon reload")]
    [TestCase("1.46", "image create,daemon reload")]
    public async Task The_creation_of_an_image_is_an_event_since_1_46(string version, string expected)
    {
        var (log, time) = (new Events.EventLog(), DateTimeOffset.UnixEpoch);
        await using var engine = await TestEngine.StartAsync(null, options =>
        {
            log.Add(Events.EngineEvent.Of(new Engine.Images.ImageEvent("create", "i", "i"), time));
            log.Add(Events.EngineEvent.OfReload(options.Engine, time));
            return options with { Events = log };
        });

        var lines = (await engine.SendAsync("GET", $"/v{version}/events?until=1")).Body.TrimEnd().Split('\n');

        var events = lines.Select(line => JsonElement.Parse(line)).Select(one => $"{one.GetProperty("Type")} {one.GetProperty("Action")}");
        Assert.That(string.Join(',', events), Is.EqualTo(expected));
    }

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
