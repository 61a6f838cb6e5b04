using System.Text.Json;
using System.Text.Json.Nodes;
using SwarmNet.Cli.Migration;
using SwarmNet.Cli.Objects;
using SwarmNet.Cli.Specs;
using SwarmNet.Daemon;

namespace SwarmNet.Cli.Tests;

[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
internal sealed class CarryPlanTests
{
    private const string Shop = """
        {"Name": "shop", "Scope": "local", "Driver": "bridge", "IPAM": {"Config": [{"Subnet": "172.30.0.0/24"}]}, "Labels": {"a": "b"}}
        """;

    private const string Panel = """{"Name": "panel", "Scope": "swarm", "Driver": "overlay"}""";
    private const string OnShop = """{"NetworkSettings": {"Networks": {"shop": {}}}}""";

    private readonly Findings _findings = new();

    private string DockerNetworks { get; set; } = $"[{Shop}, {Panel}]";

    private string OwnNetworks { get; set; } = "[]";

    private string OwnContainers { get; set; } = "[]";

    [TestCase("""{"HostConfig": {"RestartPolicy": {"Name": "no"}}}""", "no restart policy")]
    [TestCase("""{"State": {"Paused": true}}""", "paused")]
    [TestCase("""{"HostConfig": {"BlkioWeight": 100}}""", "BlkioWeight is not supported")]
    [TestCase("""{"HostConfig": {"KernelMemory": 100}}""", "KernelMemory is not supported")]
    [TestCase("""{"HostConfig": {"LogConfig": {"Type": "awslogs"}}}""", "awslogs")]
    [TestCase("""{"HostConfig": {"Runtime": "kata"}}""", "runtime name: kata")]
    [TestCase("""{"HostConfig": {"CapAdd": ["ODD"]}}""", "unknown capability")]
    [TestCase("""{"HostConfig": {"Devices": [{"PathOnHost": "/dev/gone"}]}}""", "/dev/gone")]
    [TestCase("""{"HostConfig": {"Mounts": [{"Type": "bind", "Source": "/gone", "Target": "/a"}]}}""", "does not exist: /gone")]
    [TestCase("""{"HostConfig": {"VolumesFrom": ["gone:ro"]}}""", "depends on the container gone")]
    [TestCase("""{"NetworkSettings": {"Networks": {"panel": {"Links": ["x:y"]}}}}""", "are for networks of one host")]
    [TestCase("""{"NetworkSettings": {"Networks": {"shop": {"DriverOpts": {"a": "b"}}}}}""", "driver options")]
    [TestCase("""{"NetworkSettings": {"Networks": {"gone": {}}}}""", "Docker does not list it")]
    [TestCase("""{"ImageInspected": null}""", "no longer has its image")]
    public void What_cannot_come_whole_is_named_and_so_are_its_dependants(string fields, string reason)
    {
        var carried = Decide(
            Container("web", fields),
            Container("side", """{"HostConfig": {"NetworkMode": "container:id-web"}}"""),
            Container("last", """{"HostConfig": {"Links": ["/side:/last/s"]}}"""),
            Container("other"));
        Assert.That(carried.Select(one => one.Name), Is.EqualTo(["other"]));
        Assert.That(_findings.Losses.Select(line => line.Split(' ')[3]), Is.EqualTo(["last", "side", "web"]));
        Assert.That(_findings.Losses[^1], Does.Contain(reason));
    }

    [Test]
    public void Tasks_and_stopped_containers_are_passed_over_and_a_restarting_one_need_not_run()
    {
        var carried = Decide(
            Container("task", """{"Config": {"Labels": {"com.docker.swarm.task.id": "t"}}}"""),
            Container("stopped", """{"State": {"Running": false}}"""),
            Container("failing", """{"State": {"Restarting": true}}"""));
        Assert.That(carried.Select(one => (one.Name, one.MustRun)), Is.EqualTo([("failing", false)]));
        Assert.That(_findings.Losses, Is.Empty);
    }

    [Test]
    public void Owners_and_chosen_addresses_start_first_and_are_referred_to_by_name()
    {
        var carried = Decide(
            Container("aa", """{"HostConfig": {"NetworkMode": "container:id-bb", "PidMode": "container:id-bb"}}"""),
            Container("bb", """{"HostConfig": {"VolumesFrom": ["id-cc:ro"]}}"""),
            Container("cc"),
            Container("dd", """{"NetworkSettings": {"Networks": {"shop": {"IPAMConfig": {"IPv4Address": "172.30.0.2"}}}}}"""));
        Assert.That(carried.Select(one => one.Name), Is.EqualTo(["dd", "cc", "bb", "aa"]));
        var (owner, side) = (RequestOf(carried[2]), RequestOf(carried[3]));
        Assert.That((owner.At("HostConfig", "VolumesFrom").Raw(), owner.Text("Hostname")), Is.EqualTo(("""["cc:ro"]""", "host")));
        Assert.That((side.Text("HostConfig", "NetworkMode"), side.Text("Hostname")), Is.EqualTo(("container:bb", "")));
    }

    [Test]
    public void Anonymous_volumes_are_named_in_each_form()
    {
        var host = RequestOf(Decide(Container("web", """
            {"Config": {"Volumes": {"/a": {}}},
             "HostConfig": {"Binds": ["/b", "data:/d/:ro"], "Mounts": [{"Type": "volume", "Target": "/c"}]},
             "Mounts": [{"Type": "volume", "Name": "0a", "Destination": "/a", "RW": true},
                        {"Type": "volume", "Name": "0b", "Destination": "/b"}, {"Type": "volume", "Name": "0c", "Destination": "/c"},
                        {"Type": "volume", "Name": "data", "Destination": "/d"}]}
            """)).Single()).At("HostConfig");
        Assert.That(host.At("Binds").Raw(), Is.EqualTo("""["data:/d/:ro"]"""));
        Assert.That(
            host.Items("Mounts").Select(mount => $"{mount.Text("Source")} {mount.Text("Target")} {mount.IsTrue("ReadOnly")}"),
            Is.EquivalentTo(["0a /a False", "0b /b True", "0c /c False"]));
    }

    [Test]
    public void Only_chosen_addresses_are_kept_and_only_local_networks_are_created()
    {
        var carried = Decide(Container("web", """
            {"HostConfig": {"NetworkMode": "5e"},
             "NetworkSettings": {"Networks": {
                "panel": {"IPAMConfig": {"IPv4Address": "10.0.1.4"}, "IPAMOperational": true, "MacAddress": "02:42:0a:00:01:04"},
                "shop": {"NetworkID": "5e0f", "IPAMConfig": {"IPv4Address": "172.30.0.9"}, "Aliases": ["db"],
                         "DesiredMacAddress": "02:00:00:00:00:01"}}}}
            """)).Single();
        var request = RequestOf(carried);
        Assert.That(request.Text("HostConfig", "NetworkMode"), Is.EqualTo("shop"));
        Assert.That(
            request.At("NetworkingConfig", "EndpointsConfig").Raw(),
            Is.EqualTo("""{"panel":{},"shop":{"IPAMConfig":{"IPv4Address":"172.30.0.9"},"""
                + """ "MacAddress":"02:00:00:00:00:01","Aliases":["db"]}}""".TrimStart()));
        Assert.That(carried.Networks.Select(network => $"{network["Name"]} {network["Labels"]!["a"]}"), Is.EqualTo(["shop b"]));
    }

    [Test]
    public void A_moved_tag_and_a_cleared_entrypoint_do_not_change_what_runs()
    {
        var carried = Decide(Container("web", """{"IsMoved": true, "ImageInspected": {"Config": {"Entrypoint": ["/init"]}}}""")).Single();
        Assert.That(carried.UsesImageById());
        Assert.That(RequestOf(carried).At("Entrypoint").Raw(), Is.EqualTo("[]"));
    }

    [TestCase("""{"Name": "shop", "Driver": "bridge", "IPAM": {"Config": [{"Subnet": "172.30.0.0/24", "Gateway": "172.30.0.1"}]}}""", null)]
    [TestCase("""{"Name": "shop", "Driver": "bridge", "IPAM": {"Config": [{"Subnet": "172.31.0.0/24"}]}}""", "another network of that")]
    [TestCase("""{"Name": "wide", "Driver": "bridge", "IPAM": {"Config": [{"Subnet": "172.30.0.0/16"}]}}""", "overlaps")]
    public void A_network_that_is_there_is_used_only_if_it_is_the_same(string own, string? reason)
    {
        OwnNetworks = $"[{own}]";
        Assert.That(Decide(Container("web", OnShop)), Has.Count.EqualTo(reason is null ? 1 : 0));
        Assert.That(_findings.Losses, reason is null ? Is.Empty : Has.One.Contains(reason));
    }

    [Test]
    public void A_gateway_loses_the_prefix_length_that_Docker_27_lists_and_published_ports_are_named()
    {
        const string Fields = """
            {"EnableIPv6": true, "IPAM": {"Config": [{"Subnet": "172.30.0.0/24"}, {"Subnet": "fd30::/64", "Gateway": "fd30::1/64"}]}}
            """;
        const string Ports = """{"HostConfig": {"PortBindings": {"53/udp": [{"HostPort": "5300"}], "80": [{"HostPort": "8080"}]}}}""";
        DockerNetworks = $"[{Merge(JsonNode.Parse(Shop), JsonNode.Parse(Fields))}]";
        var carried = Decide(Container("web", $"{Merge(JsonNode.Parse(OnShop), JsonNode.Parse(Ports))}")).Single();
        Assert.That(carried.Networks.Single().ToJsonString(), Does.Contain("\"fd30::1\""));
        Assert.That(carried.PublishedPorts(), Is.EquivalentTo(["5300/udp", "8080/tcp"]));
    }

    [TestCase("""{"Driver": "weave"}""", "only Docker has the driver weave")]
    [TestCase("""{"Options": {"com.docker.network.bridge.gateway_mode_ipv4": "routed"}}""", "is not supported")]
    [TestCase("""{"Options": {"com.docker.network.container_iface_prefix": "net"}}""", "has no effect")]
    [TestCase("""{"Collides": true}""", "overlaps with a route")]
    [TestCase("""{"ConfigFrom": {"Network": "lan"}}""", "needs the local network lan")]
    public void A_network_that_would_differ_keeps_its_containers_down(string fields, string reason)
    {
        DockerNetworks = $"[{Merge(JsonNode.Parse(Shop), JsonNode.Parse(fields))}]";
        Assert.That(Decide(Container("web", OnShop)), Is.Empty);
        Assert.That(_findings.Losses, Has.One.Contains(reason));
    }

    [TestCase("", false, false)]
    [TestCase("id-web", true, false)]
    [TestCase("id-web", false, true)]
    public void Only_a_stopped_copy_gives_up_its_name(string origin, bool isRunning, bool isReplaced)
    {
        OwnContainers = $$$"""
            [{"Id": "own", "Name": "/web", "State": {"Running": {{{(isRunning ? "true" : "false")}}}},
              "HostConfig": {"Annotations": {"{{{CarriedContainer.Annotation}}}": "{{{origin}}}"}} }]
            """;
        Assert.That(Decide(Container("web")).Select(one => one.Replaces), isReplaced ? Is.EqualTo(["own"]) : Is.Empty);
        Assert.That(_findings.Losses, isReplaced ? Is.Empty : Has.One.Contains("has a container of that name"));
    }

    [Test]
    public void A_container_that_has_written_files_comes_with_force()
    {
        Assert.That(Decide(Container("web", """{"Written": ["/a", "/b", "/c", "/d"]}""")), Has.One.Items);
        Assert.That(_findings.Losses, Has.One.EndsWith("/a, /b, /c and more."));
    }

    [Test]
    public void Mount_points_temporary_files_and_folders_are_not_written_files()
    {
        var container =
            Json.Parse("""{"Mounts": [{"Destination": "/etc/traefik/traefik.yml"}, {"Destination": "/var/run/docker.sock"}]}""");
        const string Paths = "/etc /etc/traefik /etc/traefik/traefik.yml /etc/traefik/traefik.yml.old /run /run/docker.sock /tmp /tmp/a "
            + "/tmpfile /empty /app /app/__pycache__ /app/__pycache__/a.pyc /app/db.sqlite";
        var changes = Json.Parse($"[{string.Join(',', Paths.Split(' ').Select(path => $$"""{"Path": "{{path}}"}"""))}]");
        Assert.That(
            WrittenFiles.Of(container.Read<ContainerDetails>(), changes.ReadAll<FileChange>(), path => path == "/empty"),
            Is.EqualTo(["/app/db.sqlite", "/etc/traefik/traefik.yml.old", "/tmpfile"]));
    }

    [Test]
    public void A_journal_of_build_1440_opens_and_a_new_one_keeps_its_containers()
    {
        var old = JsonSerializer.Deserialize(
            """
            {"Step": "AwaitTasks", "NodeId": "n", "DockerRoot": "/d", "DockerExecRoot": "/r", "Units": {}, "Managers": null,
             "WasManager": false, "Volumes": [], "Tasks": {}, "Images": {}, "Reached": "CopySettings", "ReturnsData": false,
             "Returned": null}
            """,
            MigrationJournalJson.Default.MigrationJournal)!;
        Assert.That((old.Step, old.Containers), Is.EqualTo((MigrationStep.AwaitTasks, (List<CarriedContainer>?)null)));

        var carried = Decide(Container("web", OnShop));
        var text = JsonSerializer.Serialize(old with { Containers = carried }, MigrationJournalJson.Default.MigrationJournal);
        var read = JsonSerializer.Deserialize(text, MigrationJournalJson.Default.MigrationJournal)!.Containers!.Single();
        Assert.That(JsonNode.DeepEquals(read.Request, carried[0].Request) && JsonNode.DeepEquals(read.Networks[0], carried[0].Networks[0]));
    }

    private static Json RequestOf(CarriedContainer container) => Json.Parse(container.Request.ToJsonString());

    private static JsonNode? Merge(JsonNode? target, JsonNode? changes)
    {
        if ((target, changes) is not (JsonObject merged, JsonObject fields))
        {
            return changes?.DeepClone();
        }

        fields.ToList().ForEach(field => merged[field.Key] = Merge(merged[field.Key], field.Value)?.DeepClone());
        return merged;
    }

    /// <summary>One document stands for all that Docker knows of a container.</summary>
    private static Json Container(string name, string fields = "{}") => Json.Parse(Merge(
        JsonNode.Parse($$$"""
            {"Id": "id-{{{name}}}", "Name": "/{{{name}}}", "Image": "sha256:0", "ImageInspected": {}, "State": {"Running": true},
             "Config": {"Image": "app", "Cmd": ["run"], "Hostname": "host"},
             "HostConfig": {"NetworkMode": "default", "RestartPolicy": {"Name": "always"}, "KernelMemory": 0}}
            """),
        JsonNode.Parse(fields))!.ToJsonString());

    private List<CarriedContainer> Decide(params Json[] containers) => new CarryPlan
    {
        DockerContainers = [.. containers.Select(one => one.Read<ContainerDetails>())],
        DockerNetworks = Json.Parse(DockerNetworks).ReadAll<EngineNetwork>(),
        OwnContainers = Json.Parse(OwnContainers).ReadAll<ContainerDetails>(),
        OwnNetworks = Json.Parse(OwnNetworks).ReadAll<EngineNetwork>(),
        Examine = one => new SourceContainer(
            one,
            one.Answer,
            one.Answer.At("ImageInspected").ReadOrNull<ImageDetails>(),
            !one.Answer.IsTrue("IsMoved"),
            one.Answer.Items("Written").ConvertAll(path => path.Text())),
        WrittenHere = _ => [],
        FindCollision = network => network.Answer.IsTrue("Collides") ? "a route" : null,
        Options = new DaemonOptions(),
    }.Decide(_findings);
}
