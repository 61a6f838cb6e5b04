using System.Text;
using System.Text.Json;
using SwarmNet.Engine.Containers;
using SwarmNet.EngineApi.Json;
using SwarmNet.EngineApi.Mapping;
using SwarmNet.EngineApi.Runtime;

namespace SwarmNet.EngineApi.Tests.Mapping;

/// <summary>The body of <c>POST /containers/create</c>, and how the container is shown.</summary>
[TestFixture]
internal sealed class ContainerConfigTests
{
    [Test]
    public void Binds_may_replace_files_in_proc_and_the_highest_id_is_a_user() => Assert.That(
        Read("""{"Image":"a","User":"2147483647","Volumes":{"/process":{}},"HostConfig":{"Binds":["/a:/proc/meminfo"]}}""").Spec.Mounts,
        Has.Count.EqualTo(2));

    [TestCase("""{"Memory":400000000}""", "800000000")]
    [TestCase("""{"Memory":800000000,"MemorySwap":900000000}""", "900000000")]
    [TestCase("""{"Memory":800000000,"MemorySwap":-1}""", "-1")]
    [TestCase("""{"Memory":800000000}""", "1600000000")]
    [TestCase("""{"CpuQuota":80000}""", "Conflicting options: CPU Quota cannot be updated as NanoCPUs has already been set")]
    public void An_update_moves_the_default_swap_limit_and_keeps_the_kind_of_processor_limit(string update, string expected)
    {
        var config = Read("""{"Image":"a","HostConfig":{"Memory":300000000,"NanoCpus":500000000}}""");
        string outcome;
        try
        {
            config = ContainerLimitsJson.Read(GoObject.Parse(Encoding.UTF8.GetBytes(update), "UpdateConfig"), config);
            outcome = $"{ContainerLimitsJson.SwapOf(config.Resources)}";
        }
        catch (ConversionException e)
        {
            outcome = e.Message;
        }

        Assert.That(outcome, Does.StartWith(expected));
    }

    [TestCase("default", "db fred")]
    [TestCase("host", ContainerConfigJson.HostAndLinks)]
    [TestCase("container:child", "cannot link to child: none of the containers that share its network owns one")]
    public void A_link_on_the_default_bridge_is_bound_to_the_owner_of_the_network(string mode, string expected)
    {
        var modes = new Dictionary<string, string> { ["child"] = "container:parent", ["parent"] = "container:db", ["db"] = mode };
        string outcome;
        try
        {
            var config = BridgeLinks.Bind(Read("""{"Image":"a","HostConfig":{"Links":["child:x"]}}"""), name => new ContainerRecord
            {
                Id = "id-" + name,
                Config = new() { Name = name, Host = new() { NetworkMode = modes[name] } },
                State = ContainerState.Running,
                Hostname = "fred",
            });
            outcome = config.Host.RequestOf("bridge").Links.Select(link => $"{link.Container} {link.Hostname}").Single();
        }
        catch (ConversionException e)
        {
            outcome = e.Message;
        }

        Assert.That(outcome, Is.EqualTo(expected));
    }

    [TestCase("/a//b/../c/", ExpectedResult = "/a/c")]
    [TestCase("/", ExpectedResult = "/")]
    [TestCase("", ExpectedResult = "")]
    [TestCase("data/", ExpectedResult = "data/")]
    public string A_mount_path_is_cleaned_if_it_is_absolute(string path) => ContainerJson.CleanPath(path);

    [Test]
    public void A_volume_path_with_a_zero_byte_is_shown_as_it_is() => Assert.That(ContainerJson.CleanPath("/a\0b"), Is.EqualTo("/a\0b"));

    [TestCase("""{"Image":"a","MacAddress":"02:42:AC:11:00:0A"}""", "bridge 02:42:ac:11:00:0a ")]
    [TestCase("""{"Image":"a","NetworkingConfig":{"EndpointsConfig":{"default":{"MacAddress":"02:42:ac:11:00:0a"}}}}""", "bridge 02:42:ac:11:00:0a ")]
    [TestCase(
        """{"Image":"a","MacAddress":"02:42:ac:11:00:0a","NetworkingConfig":{"EndpointsConfig":{"n":{}}}}""", "n 02:42:ac:11:00:0a ")]
    [TestCase("""{"Image":"a","HostConfig":{"Links":["/db:/web/store","cache"]}}""", "bridge  db=store cache=cache")]
    [TestCase("""{"Image":"a","HostConfig":{"NetworkMode":"n","Links":["db:x"]},"NetworkingConfig":{"EndpointsConfig":{"n":{"Links":["other:y"]}}}}""", "n  other=y db=x")]
    public void What_is_said_of_the_whole_container_is_about_its_first_network(string body, string expected)
    {
        var (name, request) = Read(body).Host.Networks.Single();
        Assert.That($"{name} {request.MacAddress} {string.Join(' ', request.Links.Select(link => $"{link.Container}={link.Alias}"))}", Is.EqualTo(expected));
    }

    [TestCase("", "", "bridge")]
    [TestCase("", "closed", "closed")]
    [TestCase("default", "closed other", "closed other")]
    [TestCase("bridge", "closed", "closed")]
    [TestCase("open", "closed", "closed")]
    [TestCase("open", "closed open", "open closed")]
    [TestCase("", "closed default", "bridge closed")]
    [TestCase("", "none", "")]
    [TestCase("", "host", "bridge host")]
    [TestCase("none", "closed", "")]
    public void A_container_that_lists_networks_gets_only_those(string mode, string listed, string expected)
    {
        var endpoints = string.Join(',', listed.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => $"\"{name}\":{{}}"));
        var host = Read($$"""
            {"Image":"a","HostConfig":{"NetworkMode":"{{mode}}"},"NetworkingConfig":{"EndpointsConfig":{ {{endpoints}} } } }
            """).Host;
        Assert.That(string.Join(' ', host.NetworkKeys()), Is.EqualTo(expected));
        Assert.That(host.FirstNetworkMode ?? host.NetworkMode, Is.EqualTo(mode == "" ? "default" : mode), "the mode that inspect shows");
    }

    [TestCase("\"MacAddress\":\"01:00:5e:00:00:01\"", "invalid MAC address: 01:00:5e:00:00:01")]
    [TestCase("\"HostConfig\":{\"NetworkMode\":\"host\",\"Links\":[\"db\"]}", ContainerConfigJson.HostAndLinks)]
    [TestCase("\"User\":\"2147483648\"", "uids and gids must be in range 0-2147483647")]
    [TestCase("\"User\":\"1:-1\"", "uids and gids must be in range 0-2147483647")]
    [TestCase("\"Volumes\":{\"/proc//sys\":{}}", "/proc//sys cannot be mounted because it is inside /proc")]
    [TestCase(
        "\"NetworkingConfig\":{\"EndpointsConfig\":{\"default\":{\"Aliases\":[\"a\"]}}}",
        "network-scoped alias is supported only for containers in user defined networks")]
    [TestCase(
        "\"NetworkingConfig\":{\"EndpointsConfig\":{\"n\":{\"IPAMConfig\":{\"IPv6Address\":\"::ffff:10.0.0.1\"}}}}",
        "invalid IPv6 address: ::ffff:10.0.0.1")]
    [TestCase("\"HostConfig\":{\"Links\":[\"db:\"]}", "bad format for links: db:")]
    [TestCase("\"HostConfig\":{\"Isolation\":\"hyperv\"}", "invalid isolation 'hyperv': on Linux there is \"default\" alone")]
    [TestCase(
        "\"NetworkingConfig\":{\"EndpointsConfig\":{\"n\":{\"IPAMConfig\":{\"LinkLocalIPs\":[\"169.254.8.8\"]}}}}",
        "link-local addresses of a container cannot be chosen: its others can")]
    [TestCase("\"NetworkingConfig\":{\"EndpointsConfig\":{\"n\":{\"DriverOpts\":{\"a\":\"b\"}}}}", "driver options of a container's end of a network are not supported: a")]
    public void What_cannot_be_is_refused(string part, string message) =>
        Assert.That(() => Read($"{{\"Image\":\"a\",{part}}}"), Throws.TypeOf<ConversionException>().With.Message.EqualTo(message));

    [TestCase("", """["www"]""")]
    [TestCase("swarm", "null")]
    public void The_aliases_of_a_service_are_not_those_of_its_container(string owner, string aliases)
    {
        using var shown = Write(new ContainerRecord
        {
            Id = new string('a', 64),
            Config = Read("""{"Image":"a"}""") with { Name = "web", Owner = owner },
            State = ContainerState.Running,
            Endpoints = [new ContainerEndpoint("n", "id", ["10.1.0.5/24"]) { Aliases = ["www"] }],
        });
        var network = shown.RootElement.GetProperty("NetworkSettings").GetProperty("Networks").GetProperty("n");
        Assert.That(network.GetProperty("Aliases").GetRawText(), Is.EqualTo(aliases));
        Assert.That(network.GetProperty("DNSNames").GetRawText(), Does.Contain("www"));
    }

    [Test]
    public void A_container_is_shown_as_it_was_asked_for_before_it_runs()
    {
        var config = Read("""
            {"Image":"a","ExposedPorts":{"80/tcp":{}},"MacAddress":"02:42:ac:11:00:0a","HostConfig":{"Links":["db:store"],"Tmpfs":{"/tmp":"size=1m"},"VolumesFrom":["db:ro"],
            "DeviceCgroupRules":["c 7:* rwm"]},
            "NetworkingConfig":{"EndpointsConfig":{"default":{},"n":{"IPAMConfig":{"IPv4Address":"10.1.0.5"},"Aliases":["x"]}}}}
            """);
        var container = new ContainerRecord { Id = new string('a', 64), Config = config with { Name = "web" }, State = ContainerState.Created, ExposedPorts = config.Host.ExposedPorts };
        using var shown = Write(container);
        var (host, networks) = (shown.RootElement.GetProperty("HostConfig"), shown.RootElement.GetProperty("NetworkSettings").GetProperty("Networks"));

        Assert.Multiple(() =>
        {
            Assert.That(shown.RootElement.GetProperty("Config").GetProperty("ExposedPorts").GetRawText(), Is.EqualTo("""{"80/tcp":{}}"""));
            Assert.That(host.GetProperty("Links").GetRawText(), Is.EqualTo("""["/db:/web/store"]"""));
            Assert.That(host.GetProperty("Tmpfs").GetRawText(), Is.EqualTo("""{"/tmp":"size=1m"}"""));
            Assert.That(host.TryGetProperty("Mounts", out _), Is.False, "it would be there twice in a container that is made from this");
            Assert.That(host.GetProperty("VolumesFrom").GetRawText(), Is.EqualTo("""["db:ro"]"""));
            Assert.That(host.GetProperty("DeviceCgroupRules").GetRawText(), Is.EqualTo("""["c 7:* rwm"]"""));
            Assert.That(networks.GetProperty("bridge").GetProperty("MacAddress").GetString(), Is.EqualTo("02:42:ac:11:00:0a"));
            Assert.That(networks.GetProperty("bridge").GetProperty("Links").GetRawText(), Is.EqualTo("""["db:store"]"""));
            Assert.That(networks.GetProperty("n").GetProperty("IPAMConfig").GetRawText(), Is.EqualTo("""{"IPv4Address":"10.1.0.5"}"""));
            Assert.That(networks.GetProperty("n").GetProperty("Aliases").GetRawText(), Is.EqualTo("""["x"]"""));
        });
    }

    private static ContainerConfig Read(string body) => ContainerConfigJson.Read("", GoObject.Parse(Encoding.UTF8.GetBytes(body), "ContainerConfigWrapper"), _ => throw new InvalidOperationException());

    private static JsonDocument Write(ContainerRecord container)
    {
        var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text))
        {
            ContainerJson.Write(json, container);
        }

        return JsonDocument.Parse(text.ToArray());
    }
}
