using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>Each parameter and field of a request gets odd values in turn. None may cause a status of 500 or more.</summary>
/// <remarks>Routes that contact a registry or another node are left out.</remarks>
[TestFixture]
[Category("Kernel")]
[Category("Peers")]
internal sealed class MalformedRequestTests : EmbeddedRuntime
{
    private static readonly string[] s_texts =
        ["", " ", "-1", "x", "a:b=c/d", "/", "../x", "\0", "99999999999999999999", "9999999999", "{", "[1]", "é", new('x', 300)];

    private static readonly string[] s_values =
        ["null", "-1", "9223372036854775807", "-9223372036854775808", "[null]", "{\"\":null}",
            .. s_texts.Select(text => JsonValue.Create(text).ToJsonString())];

    [Test]
    public async Task In_the_query_of_a_local_route()
    {
        await DockerAsync("create", "--name", "box", "--network", "none", "box:1", Busybox, "true");
        await AssertAsync(Engine, """
            GET /containers/json?limit=1&filters={}&size=1
            GET /containers/box/logs?stdout=1&since=1&until=2&tail=1
            GET /containers/box/archive?path=/bin
            PUT /containers/box/archive?path=/bin
            POST /containers/box/stop?t=1&signal=9
            POST /containers/box/kill?signal=9
            POST /containers/box/resize?h=1&w=1
            POST /containers/box/wait?condition=not-running
            POST /commit?container=box&repo=made&tag=t&changes=USER+a
            POST /images/box:1/tag?repo=other&tag=t
            GET /images/json?filters={}&shared-size=1
            GET /images/get?names=none
            GET /images/box:1/history?platform={}
            GET /system/df?type=volume
            GET /volumes?filters={}
            """.Split('\n').SelectMany(Queries).Append(("GET", "/events?since=x", null, "since")));
    }

    [Test]
    public Task In_the_body_of_a_new_container() => AssertAsync(Engine, Bodies("/containers/create", """
        {"Image":"box:1","Cmd":["a"],"Hostname":"a","Domainname":"a","User":"1","Env":["A=1"],"WorkingDir":"/a","Volumes":{"/v":{}},
         "StopSignal":"9","StopTimeout":1,"ExposedPorts":{"80/tcp":{}},"Healthcheck":{"Test":["NONE"],"Interval":0,"Retries":1},
         "HostConfig":{"NetworkMode":"none","Binds":["v:/b"],"Tmpfs":{"/t":"size=1m"},"CapAdd":["KILL"],"GroupAdd":["1"],"ShmSize":0,
          "Mounts":[{"Type":"volume","Source":"w","Target":"/m"}],"ExtraHosts":["a:192.0.2.1"],"Dns":["192.0.2.1"],"Memory":0,"NanoCpus":0,
          "Ulimits":[{"Name":"nofile","Soft":1,"Hard":1}],"SecurityOpt":["no-new-privileges"],"DeviceCgroupRules":["c 1:3 r"],
          "RestartPolicy":{"Name":"on-failure","MaximumRetryCount":1},"LogConfig":{"Type":"json-file","Config":{"max-size":"1m"}},
          "PortBindings":{"80/tcp":[{"HostIp":"127.0.0.1","HostPort":"80"}]},"CpusetCpus":"0","VolumesFrom":[],"PidMode":"","IpcMode":""}}
        """).Concat(Bodies(
            "/volumes/create", """{"Name":"v","Labels":{"a":"b"},"DriverOpts":{"type":"tmpfs","device":"tmpfs","o":"size=1m"}}""")));

    [Test]
    public async Task In_a_request_for_the_swarm()
    {
        await using var manager = await TestEngine.StartRecordedAsync();
        await AssertAsync(manager, [
            .. """
                GET /services?filters={}&status=1
                GET /tasks?filters={}
                GET /nodes?filters={}
                GET /networks?filters={}
                GET /networks/ingress?scope=swarm&verbose=1
                POST /services/web/update?version=x&rollback=none
                """.Split('\n').SelectMany(Queries),
            .. Bodies("/networks/create", """
                {"Name":"NAME","Driver":"overlay","Options":{"com.docker.network.driver.mtu":"1400"},
                 "IPAM":{"Config":[{"Subnet":"10.9.0.0/24","IPRange":"10.9.0.0/25","Gateway":"10.9.0.1"}]}}
                """),
            .. Bodies("/secrets/create", """{"Name":"NAME","Data":"YQ==","Labels":{"a":"b"}}"""),
            .. Bodies("/services/create", """
                {"Name":"NAME","Mode":{"Replicated":{"Replicas":1}},"UpdateConfig":{"Delay":1,"Order":"stop-first","FailureAction":"pause"},
                 "TaskTemplate":{"ContainerSpec":{"Image":"a","Env":["A=1"],"StopGracePeriod":1,"Mounts":[{"Type":"volume","Target":"/a"}],
                  "Healthcheck":{"Interval":0}},"RestartPolicy":{"Condition":"any","Window":1},
                  "Placement":{"Constraints":["node.role==manager"]},
                  "Resources":{"Limits":{"NanoCPUs":0}}},"EndpointSpec":{"Mode":"vip","Ports":[{"Protocol":"tcp","TargetPort":1}]}}
                """),
        ]);
    }

    [TestCase("""{"Volumes":{"data":{}}}""")]
    [TestCase("""{"Volumes":{"data":{},"/data/":{}}}""")]
    [TestCase("""{"HostConfig":{"Binds":["/data"]}}""")]
    public async Task A_path_alone_is_an_anonymous_volume(string part)
    {
        var body = JsonNode.Parse(part)!;
        (body["Image"], body["Cmd"], body["NetworkDisabled"]) =
            ("box:1", new JsonArray(Busybox, "grep", "-c", " /data ", "/proc/mounts"), true);
        Assert.That((await Engine.SendAsync("POST", "/containers/create?name=box", body.ToJsonString())).Status, Is.EqualTo(201));
        Assert.That(await DockerAsync("start", "-a", "box"), Is.EqualTo("1\n"));
        await DockerAsync("rm", "-v", "box");
        Assert.That(Containers.Volumes.List(), Is.Empty);
    }

    [Test]
    public async Task A_refused_container_leaves_the_volumes_that_were_there()
    {
        await DockerAsync("volume", "create", "kept");
        await File.WriteAllTextAsync(Path.Combine(Containers.Volumes.Find("kept")!.Path, "file"), "data");
        await DockerCommand.FailAsync(
            Engine, "create", "-v", "kept:/a", "-v", "/b", "--mount", "type=bind,src=/missing,dst=/c", "box:1", "true");
        Assert.That(Containers.Volumes.List().Select(volume => File.ReadAllText(Path.Combine(volume.Path, "file"))), Is.EqualTo(["data"]));
    }

    [Test]
    public async Task A_missing_program_is_the_clients_fault()
    {
        await DockerAsync("create", "--name", "box", "--network", "none", "box:1", "/missing");
        Assert.That((await Engine.SendAsync("POST", "/containers/box/start")).Status, Is.EqualTo(400));
    }

    private static async Task AssertAsync(TestEngine engine, IEnumerable<(string Method, string Path, string? Body, string What)> requests)
    {
        List<string> failures = [];
        foreach (var (method, path, body, what) in requests)
        {
            var (status, answer, _) = await engine.SendAsync(method, path, body);
            if (status >= 500)
            {
                failures.Add($"{what[..Math.Min(what.Length, 100)]}: {status} {answer[..Math.Min(answer.Length, 200)].Trim()}");
            }
        }

        Assert.That(failures.Count, Is.Zero, string.Join('\n', failures));
    }

    private static IEnumerable<(string, string, string?, string)> Queries(string line)
    {
        var parts = line.Split(' ', '?', '&');
        return from index in Enumerable.Range(2, parts.Length - 2)
               from text in s_texts
               let odd = $"{parts[index].Split('=')[0]}={Uri.EscapeDataString(text)}"
               select (parts[0], $"{parts[1]}?{string.Join('&', parts[2..].Select(one => one == parts[index] ? odd : one))}",
                   parts[0] == "GET" ? null : "{}", $"{parts[1]} {odd}");
    }

    private static IEnumerable<(string, string, string?, string)> Bodies(string path, string json)
    {
        var count = 0;
        foreach (var index in Enumerable.Range(0, Leaves(JsonNode.Parse(json)!).Count()))
        {
            foreach (var value in s_values)
            {
                var body = JsonNode.Parse(json.Replace("NAME", $"name{++count}", StringComparison.Ordinal))!;
                var leaf = Leaves(body).ElementAt(index);
                var what = $"{path} {leaf.GetPath()}={value}";
                _ = leaf.Parent is JsonArray list ? list[leaf.GetElementIndex()] = JsonNode.Parse(value)
                    : leaf.Parent![leaf.GetPropertyName()] = JsonNode.Parse(value);
                yield return ("POST", path, body.ToJsonString(), what);
            }
        }
    }

    private static IEnumerable<JsonNode> Leaves(JsonNode node) => node switch
    {
        JsonObject { Count: > 0 } fields => fields.SelectMany(field => Leaves(field.Value!)),
        JsonArray { Count: > 0 } list => list.SelectMany(item => Leaves(item!)),
        _ => [node],
    };
}
