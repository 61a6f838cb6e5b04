using System.Text.Json;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>What versions 1.48 to 1.52 add. Nothing is removed, because most clients negotiate the newest version.</summary>
[TestFixture]
internal sealed class ApiVersionTests
{
    [TestCase("/info", "FirewallBackend", 49, true)]
    [TestCase("/info", "BridgeNfIptables", 50, false)]
    [TestCase("/networks", "\"EnableIPv4\":true", 48, true)]
    [TestCase("/networks/net1", "\"EnableIPv4\":true", 48, true)]
    [TestCase("/networks/net1", "\"Status\":{\"IPAM\":{\"Subnets\":{\"10.0.1.0/24\"", 52, true)]
    [TestCase("/containers/web.1.x/json", "\"Gateway\"", 52, false)]
    [TestCase("/containers/json", "\"Health\":{\"Status\":\"none\",\"FailingStreak\":0}", 52, true)]
    public async Task A_member_comes_with_its_version_and_never_goes(string path, string member, int minor, bool isAdded)
    {
        var containers = new FakeContainers(ContainerTests.Running);
        await using var engine = await TestEngine.StartRecordedAsync(options => options with { Containers = containers });

        foreach (var (prefix, isThere) in new[] { ($"/v1.{minor - 1}", !isAdded), ($"/v1.{minor}", true), ("", true) })
        {
            var (status, body, _) = await engine.SendAsync("GET", prefix + path);
            Assert.That((status, body.Contains(member, StringComparison.Ordinal)), Is.EqualTo((200, isThere)), $"{prefix}: {body}");
        }
    }

    [TestCase("10.0.0.0/24", "", "10.0.0.1", "10.0.0.2/24", 4, 252UL)]
    [TestCase("10.0.0.0/23", "10.0.1.0/25", "10.0.0.1", "10.0.1.7/23", 4, 127UL)]
    [TestCase("fd00::/64", "", "fd00::1", "10.0.0.2/24", 2, ulong.MaxValue - 1)]
    [TestCase("fd00::/48", "", "", "fd00::2/48", 2, ulong.MaxValue)]
    public void Addresses_are_counted_as_Docker_counts_them(string subnet, string range, string gateway, string used, int inUse, ulong left)
    {
        using var status = JsonDocument.Parse(GoldenFile.Write(json =>
        {
            json.WriteStartObject();
            IpamStatus.Write(json, [new IPAMConfig { Subnet = subnet, Range = range, Gateway = gateway }], [used]);
            json.WriteEndObject();
        }));

        Assert.That(
            status.RootElement.GetProperty("Status").GetProperty("IPAM").GetProperty("Subnets").GetProperty(subnet).GetRawText(),
            Is.EqualTo($$"""{"IPsInUse":{{inUse}},"DynamicIPsAvailable":{{left}}}"""));
    }

    [TestCase("/v1.51", "application/json-seq", "application/json", "{\"status\"")]
    [TestCase("", "*/*", "application/json", "{\"status\"")]
    [TestCase("/v1.52", "*/*", "application/x-ndjson", "{\"status\"")]
    [TestCase("/v1.52", "application/x-ndjson;q=0.5, application/json-seq", "application/json-seq", "\u001e{\"status\"")]
    public async Task Events_come_in_the_type_that_the_client_accepts(string prefix, string accept, string type, string start)
    {
        var log = new EventLog();
        log.Add(new EngineEvent("container", "start", "c1", new Dictionary<string, string>(), "local", new() { Seconds = 5 }));
        await using var engine = await TestEngine.StartAsync(null, options => options with { Events = log });
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://docker{prefix}/events?since=1&until=9");
        request.Headers.Add("Accept", accept);

        using var response = await engine.Http.SendAsync(request);

        Assert.That(response.Content.Headers.ContentType!.MediaType, Is.EqualTo(type));
        Assert.That((await response.Content.ReadAsStringAsync())[..start.Length], Is.EqualTo(start));
    }

    [TestCase("/v1.44", "\"Aliases\":[\"aaaaaaaaaaaa\"")]
    [TestCase("/v1.45", "\"Aliases\":null")]
    public async Task The_short_id_is_an_alias_for_older_clients(string prefix, string aliases)
    {
        var containers = new FakeContainers(ContainerTests.Running with { Endpoints = [new("back", "n1", ["10.0.1.5/24"])] });
        await using var engine = await TestEngine.StartAsync(null, options => options with { Containers = containers });

        Assert.That((await engine.SendAsync("GET", $"{prefix}/containers/web.1.x/json")).Body, Does.Contain(aliases));
    }

    [Test]
    public async Task A_long_query_is_accepted_and_an_empty_remote_address_is_not()
    {
        await using var engine = await TestEngine.StartAsync();

        Assert.That((await engine.SendAsync("GET", "/version?x=" + new string('a', 60_000))).Status, Is.EqualTo(200));
        Assert.That((await engine.SendAsync("POST", "/swarm/join", """{"ListenAddr":"0.0.0.0:2377","RemoteAddrs":[""]}""")).Status, Is.EqualTo(400));
    }

    [Test]
    public async Task The_server_version_is_dockers_and_ours_is_a_component()
    {
        await using var engine = await TestEngine.StartAsync();
        var (_, body, _) = await engine.SendAsync("GET", "/version");
        Assert.That(body, Does.Contain("],\"Version\":\"29.0.0\"").And.Match("\"Name\":\"SwarmNet\",\"Version\":\"[0-9]"));
    }
}
