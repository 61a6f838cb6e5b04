using System.Net.Sockets;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Manager.Dispatcher;
using SwarmNet.Protocol;
using static SwarmNet.EngineApi.Tests.Reach.TwoNodes;

namespace SwarmNet.EngineApi.Tests.Reach;

/// <summary>A worker's API through a manager's.</summary>
[TestFixture]
[CancelAfter(120_000)]
internal sealed class ReachTests
{
    private const string Container = "/v1.47/containers/aaaaaaaaaaaa";
    private const string Exec = """{"Cmd":["cat"],"AttachStdin":true}""";

    [Test]
    public async Task A_container_is_found_by_its_names_and_a_task_stays_a_task()
    {
        await using var nodes = await StartAsync();
        foreach (var path in new[] { Container, $"/containers/web.1.{TaskId}", $"/containers/{TaskId[..12]}", "/swarmnet/nodes/node2/api/v1.41/containers/aa" })
        {
            Assert.That((await nodes.Api.SendAsync("GET", path + "/top?ps_args=a%20b")).Body, Does.Contain("""["1","a b"]"""), path);
        }

        Assert.That((await nodes.Api.SendAsync("GET", "/containers/aaaaaaaaaaa/top")).Status, Is.EqualTo(404));
        Assert.That((await nodes.Api.SendAsync("POST", Container + "/kill")).Status, Is.EqualTo(204));
        Assert.That((await nodes.Api.SendAsync("GET", $"/containers/{TaskId}/json")).Body, Does.StartWith($"{{\"ID\":\"{TaskId}\"").And.Contain("\"NodeID\":\"worker\""));
    }

    [Test]
    public async Task A_process_outlives_the_leader_and_the_clients_half()
    {
        await using var nodes = await StartAsync();
        var id = JsonNode.Parse((await nodes.Api.SendAsync("POST", Container + "/exec", Exec)).Body)!["Id"];
        await using var client = await nodes.HijackAsync($"/exec/{id}/start");
        Assert.That(await HeadAsync(client), Does.StartWith("HTTP/1.1 101"));

        await nodes.Manager.Endpoint.FollowAsync(Limit);
        await client.WriteAsync("hello\n"u8.ToArray(), Limit);
        client.Socket.Shutdown(SocketShutdown.Send);
        using var output = new StreamReader(client);
        Assert.That(await output.ReadToEndAsync(Limit), Does.Contain("HELLO\n").And.Contain("bye\n"));

        await nodes.Manager.Endpoint.LeadAsync(Limit);
        Assert.That((await nodes.Api.SendAsync("GET", $"/exec/{id}/json")).Body, Does.Contain($"\"{id}\"").And.Contain("\"ExitCode\":3"));
    }

    [Test]
    public async Task A_client_that_is_gone_gives_its_tunnel_back_though_the_process_is_silent()
    {
        await using var nodes = await StartAsync(isHostile: true);
        var client = await nodes.HijackAsync(Container + "/attach");
        await using var node = await nodes.AcceptAsync();
        await node.WriteAsync("HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"u8.ToArray(), Limit);
        Assert.That(await HeadAsync(client), Does.StartWith("HTTP/1.1 101"));
        await client.DisposeAsync();
        await Eventually.UntilAsync(() => node.Socket.Send(ReadOnlySpan<byte>.Empty, SocketFlags.None, out var error) == 0 && error != SocketError.Success, Limit);
    }

    [Test]
    public async Task A_download_that_nobody_reads_holds_up_its_sender_alone()
    {
        await using var nodes = await StartAsync(isHostile: true);
        var asking = nodes.Api.Http.GetStreamAsync(new Uri($"http://x{Container}/export"), Limit);
        await using var node = await nodes.AcceptAsync();
        var archive = new byte[64 << 20];
        TestContext.CurrentContext.Random.NextBytes(archive.AsSpan(0, 1 << 20));
        await node.WriteAsync("HTTP/1.1 200 OK\r\nContent-Length: 67108864\r\n\r\n"u8.ToArray(), Limit);
        var sending = node.WriteAsync(archive, Limit).AsTask();
        await using var download = await asking;

        var other = nodes.Api.SendAsync("GET", Container + "/top");
        await nodes.AnswerAsync("HTTP/1.1 200 OK\r\n\r\nother");
        Assert.That(((await other).Body, sending.IsCompleted), Is.EqualTo(("other", false)));
        var received = new byte[archive.Length];
        await download.ReadExactlyAsync(received, Limit);
        Assert.That(received.AsSpan().SequenceEqual(archive));
    }

    [TestCase("all", 200, 201)]
    [TestCase("read", 200, 403)]
    [TestCase("none", 403, 403)]
    public async Task The_policy_says_how_much(string policy, int look, int enter)
    {
        await using var nodes = await StartAsync();
        await nodes.Manager.UpdateAsync(new Cluster(), cluster => cluster.Spec.Annotations.Labels[ReachPolicy.Label] = policy);
        Assert.That((await nodes.Api.SendAsync("GET", Container + "/json")).Status, Is.EqualTo(look));
        Assert.That((await nodes.Api.SendAsync("GET", "/swarmnet/cluster/containers")).Status, Is.EqualTo(look));
        Assert.That((await nodes.Api.SendAsync("POST", Container + "/exec", Exec)).Status, Is.EqualTo(enter));
        Assert.That((await nodes.Api.SendAsync("GET", "/swarmnet/nodes/node2/api/_ping")).Body, Is.EqualTo("OK"));
    }

    [TestCase("POST", "/swarm/leave")]
    [TestCase("GET", "/v1.47/swarm/unlockkey")]
    [TestCase("POST", "/containers/create")]
    [TestCase("GET", "/swarmnet/nodes/node2/api/_ping")]
    [TestCase("GET", "/swarmnet/node/..%2F..%2Fswarm")]
    public async Task Neither_manager_nor_node_lets_more_through(string method, string path)
    {
        await using var nodes = await StartAsync(isHostile: true);
        Assert.That((await nodes.Api.SendAsync(method, "/swarmnet/nodes/node2/api" + path)).Status, Is.EqualTo(403));
        using var tunnel = TestEngine.Client(EngineApiServer.TunnelSocketBeside(nodes.Worker.Socket));
        using var request = new HttpRequestMessage(new HttpMethod(method), "http://x" + path);
        Assert.That((int)(await tunnel.SendAsync(request, Limit)).StatusCode, Is.EqualTo(403));
    }

    [Test]
    public async Task Claiming_anothers_container_captures_nothing()
    {
        await using var nodes = await StartAsync(isHostile: true);
        await nodes.Manager.CreateAsync(TaskOf("thief1", 'a'), TaskOf("thief2", 'c'));
        Assert.That((await nodes.Api.SendAsync("GET", Container + "/json")).Body, Does.Contain("is ambiguous"));
        Assert.That((await nodes.Api.SendAsync("GET", "/containers/cccccccccccc/json")).Body, Does.Contain("\"Pid\":5,"));
    }

    [TestCase("aaaaaaaaaaaa", 77)]
    [TestCase("dddddddddddd", int.MaxValue)]
    public async Task A_host_name_finds_its_container_unless_it_is_an_ID_on_another_node(string hostname, int pid)
    {
        await using var nodes = await StartAsync(hostname: hostname);
        Assert.That((await nodes.Api.SendAsync("GET", $"/containers/{hostname}/json")).Body, Does.Contain($"\"Pid\":{pid},"));
        var paused = await nodes.Api.SendAsync("POST", $"/containers/{hostname}/pause");
        Assert.That(paused.Status == 404, Is.EqualTo(pid == 77), "what is not passed to other nodes");
    }

    [TestCase("/logs", "HTTP/1.1 307 Go\r\nLocation: /swarm/leave\r\n\r\n", 502, "status 307")]
    [TestCase("/logs", "HTTP/1.1 101 Mine\r\n\r\n", 502, "status 101")]
    [TestCase("/logs", "", 502, "node node2 gave no usable answer")]
    [TestCase("/logs", "HTTP/1.1 200 OK\r\nSet-Cookie: a=b\r\nContent-Type: text/html\r\n\r\nline", 200, "line")]
    [TestCase("/logs", "HTTP/1.1 409 No\r\n\r\n{\"message\":\"a\\u001bb\"}", 409, "\"a b\"")]
    [TestCase("/json", "HTTP/1.1 200 OK\r\nContent-Length: 16777217\r\n\r\n", 502, "16777216")]
    [TestCase("/json", "HTTP/1.1 200 OK\r\n\r\n{\"a\":\"\\ud800\"}", 502, "not Unicode")]
    [TestCase("/json", "HTTP/1.1 200 OK\r\n\r\n{\"Id\":\"c\",\"iD\":\"c\"}", 200, "aaaa\"}")]
    public async Task A_worker_sees_no_credentials_and_does_not_speak_for_the_manager(string verb, string answer, int status, string part)
    {
        await using var nodes = await StartAsync(isHostile: true);
        nodes.Api.Http.DefaultRequestHeaders.Add("Cookie", "secret");
        var asking = nodes.Api.SendAsync("GET", Container + verb);
        Assert.That(await nodes.AnswerAsync(answer), Does.Not.Contain("secret"));
        var got = await asking;
        Assert.That(got.Body, Does.Contain(part));
        Assert.That(got.Status, Is.EqualTo(status));
        Assert.That(got.Response.ToString(), Does.Not.Contain("Cookie").And.Not.Contain("html"));
    }

    [Test]
    public async Task A_list_has_all_nodes_or_says_why_not()
    {
        await using var nodes = await StartAsync(isHostile: true);
        var (down, stock) = (TestManager.Node("down"), TestManager.Node("stock"));
        (down.Status, stock.Description) = (new NodeStatus { State = NodeState.Down }, new NodeDescription());
        await nodes.Manager.CreateAsync(down, stock);
        var asking = nodes.Api.SendAsync("GET", "/swarmnet/cluster/containers?all=1");
        Assert.That(await nodes.AnswerAsync("HTTP/1.1 200 OK\r\n\r\n[7,{\"Node\":\"other\",\"Names\":[\"a\\u001bb\"]}]"), Does.StartWith("GET /containers/json?all=1 "));
        var list = JsonNode.Parse((await asking).Body)!;
        Assert.That(list["Items"]!.AsArray().Select(item => $"{item!["Node"]} {item["Names"]![0]}"), Is.EqualTo(new[] { $"{TestManager.ManagerId} /web.1.x", "node2 a b" }));
        Assert.That(list["Missing"]!.ToString(), Does.Contain("node down cannot be reached: it is down").And.Contain("node stock cannot be reached: it runs Docker Engine"));
    }
}
