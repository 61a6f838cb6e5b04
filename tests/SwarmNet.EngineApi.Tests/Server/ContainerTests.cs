using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Tests;
using SwarmNet.Engine.Volumes;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Server;

[TestFixture]
internal sealed class ContainerTests
{
    internal static readonly ContainerRecord Running = new()
    {
        Id = new string('a', 64),
        Config = new ContainerConfig { Name = "web.1.x", Spec = new ContainerSpec { Image = "busybox:1.36", OpenStdin = true }, Owner = "x" },
        ImageId = "sha256:" + new string('1', 64),
        Command = ["sh", "-c", "sleep 5"],
        State = ContainerState.Running,
        Pid = 77,
        Created = DateTimeOffset.UtcNow,
        StartedAt = DateTimeOffset.UtcNow,
        Labels = new Dictionary<string, string> { ["com.docker.swarm.task.id"] = "x", ["tier"] = "1" },
        Ports = [new PortBinding(80, "udp", "", 8080)],
        MountPoints = [new MountPoint("volume", "/data", "/v/data/_data", "data")],
    };

    private static readonly ContainerRecord Ended = Running with
    {
        Id = new string('b', 64),
        Config = new ContainerConfig { Name = "web.2.y", Spec = new ContainerSpec { Image = "busybox:1.36" } },
        State = ContainerState.Exited,
        ExitCode = 3,
        Pid = 0,
        FinishedAt = DateTimeOffset.UtcNow,
        Labels = new Dictionary<string, string>(),
        MountPoints = [],
    };

    [TestCase("", "web.1.x")]
    [TestCase("all=1", "web.1.x,web.2.y")]
    [TestCase("filters={\"status\":[\"exited\"]}", "web.2.y")]
    [TestCase("all=1&filters={\"label\":[\"tier=1\"]}", "web.1.x")]
    [TestCase("all=1&filters={\"name\":[\"web.2\"]}", "web.2.y")]
    [TestCase("all=1&filters={\"id\":[\"bb\"]}", "web.2.y")]
    [TestCase("all=1&filters={\"is-task\":[\"false\"]}", "web.2.y")]
    [TestCase("limit=1", "web.1.x")]
    public async Task The_list_is_filtered(string query, string names)
    {
        await using var engine = await StartAsync(new FakeContainers(Running, Ended));
        var (_, body, _) = await engine.SendAsync("GET", "/v1.47/containers/json?" + query);
        var found = JsonDocument.Parse(body).RootElement.EnumerateArray().Select(item => item.GetProperty("Names")[0].GetString()![1..]);
        Assert.That(string.Join(',', found), Is.EqualTo(names));
    }

    [Test]
    public async Task A_container_is_shown()
    {
        await using var engine = await StartAsync(new FakeContainers(Running, Ended));
        var shown = JsonDocument.Parse((await engine.SendAsync("GET", "/v1.47/containers/aaaa/json")).Body).RootElement;
        Assert.That(shown.GetProperty("State").GetProperty("Pid").GetInt32(), Is.EqualTo(77));
        Assert.That(shown.GetProperty("Config").GetProperty("Cmd")[2].GetString(), Is.EqualTo("sleep 5"));
        Assert.That(
            shown.GetProperty("NetworkSettings").GetProperty("Ports").GetProperty("80/udp")[0].GetProperty("HostPort").GetString(), Is.EqualTo("8080"));
    }

    [Test]
    public async Task Volumes_are_made_and_those_that_nobody_uses_removed()
    {
        using var folder = new TemporaryFolder();
        var store = new VolumeStore(folder.Path, TimeProvider.System, NullLogger.Instance);
        await using var engine = await TestEngine.StartAsync(null, options => options with { Containers = new FakeContainers(Running), Volumes = store });
        foreach (var body in new[] { "{\"Name\":\"data\",\"Labels\":{\"a\":\"b\"}}", "{\"Name\":\"spare\"}", "{\"Name\":\"old\"}", "{}" })
        {
            Assert.That((await engine.SendAsync("POST", "/v1.47/volumes/create", body)).Status, Is.EqualTo(201));
        }

        Assert.That((await engine.SendAsync("POST", "/v1.47/volumes/create", "{\"Name\":\"a/b\"}")).Status, Is.EqualTo(400));
        Assert.That((await engine.SendAsync("POST", "/v1.47/volumes/create", "{\"Name\":\"x\",\"ClusterVolumeSpec\":{}}")).Body, Does.Contain("volume-opt=type=nfs"));
        Assert.That((await engine.SendAsync("POST", "/v1.47/volumes/create", "{\"Name\":\"x\",\"DriverOpts\":{\"type\":\"nfs\"}}")).Status, Is.EqualTo(400));
        const string Remote = """{"Name":"nfs","DriverOpts":{"type":"nfs","o":"addr=10.0.0.5","device":":/x"}}""";
        Assert.That((await engine.SendAsync("POST", "/v1.47/volumes/create", Remote)).Body, Does.Contain("""Options":{"device":":/x","o":"addr=10.0.0.5","type":"nfs"}"""));
        Assert.That((await engine.SendAsync("DELETE", "/v1.47/volumes/nfs")).Status, Is.EqualTo(204));
        Assert.That((await engine.SendAsync("POST", "/v1.47/volumes/create", "{\"Driver\":\"frob\"}")).Status, Is.EqualTo(404));
        Assert.That((await engine.SendAsync("GET", "/v1.47/volumes/data")).Body, Does.Contain("{\"a\":\"b\"}"));
        Assert.That((await engine.SendAsync("GET", "/v1.47/volumes/nope")).Status, Is.EqualTo(404));
        Assert.That((await engine.SendAsync("DELETE", "/v1.47/volumes/data")).Status, Is.EqualTo(409));
        Assert.That((await engine.SendAsync("DELETE", "/v1.47/volumes/spare")).Status, Is.EqualTo(204));
        Assert.That((await engine.SendAsync("DELETE", "/v1.47/volumes/spare")).Status, Is.EqualTo(404));
        var stamp = Path.Combine(store.Find("old")!.Path, "../stamp.pb");
        await File.WriteAllTextAsync(stamp, "damaged");
        var refused = await engine.SendAsync("DELETE", "/v1.47/volumes/old?swarmnet-prune=1");
        Assert.That(refused.Status, Is.EqualTo(409), "a prune of the cluster keeps what the node's own would keep");
        File.Delete(stamp);
        await engine.SendAsync("POST", "/v1.47/volumes/prune");
        Assert.That(store.List().Select(volume => volume.Name), Is.EqualTo(new[] { "data", "old" }), "the one without a name is gone");
        await engine.SendAsync("POST", "/v1.47/volumes/prune?filters=" + Uri.EscapeDataString("{\"all\":[\"true\"]}"));
        Assert.That(store.List().Select(volume => volume.Name), Is.EqualTo(new[] { "data" }), "somebody uses it");

        string[] aside = ["db.1-data.set-aside-20010101-000000-000", "db.2-data.set-aside-29990101-000000-000"];
        var ofSlot = new Dictionary<string, string> { ["com.docker.volume.anonymous"] = "", ["com.docker.swarm.service.id"] = "id" };
        Array.ForEach(aside, name => store.Create(name, ofSlot, new Dictionary<string, string>()));
        store.Create("shop_db.set-aside-20010101-000000-000", new Dictionary<string, string>(), new Dictionary<string, string>());
        var all = await engine.SendAsync("POST", "/v1.47/volumes/prune?filters=" + Uri.EscapeDataString("{\"all\":[\"true\"]}"));
        var aged = await engine.SendAsync("POST", "/v1.47/volumes/prune?filters=" + Uri.EscapeDataString("{\"until\":[\"24h\"]}"));
        Assert.That(all.Body, Does.Contain("\"VolumesDeleted\":[]"));
        Assert.That(aged.Body, Does.Contain($"\"VolumesDeleted\":[\"{aside[0]}\"]"), "only an age deletes what a service has left");
    }

    [Test]
    public async Task Stop_kill_and_remove_reach_the_runtime()
    {
        var containers = new FakeContainers(Running, Ended);
        await using var engine = await StartAsync(containers);
        Assert.That((await engine.SendAsync("POST", "/v1.47/containers/aaaa/stop?t=3")).Status, Is.EqualTo(204));
        Assert.That((await engine.SendAsync("POST", "/v1.47/containers/bbbb/stop")).Status, Is.EqualTo(304));
        Assert.That((await engine.SendAsync("POST", "/v1.47/containers/aaaa/kill?signal=SIGHUP")).Status, Is.EqualTo(204));
        Assert.That((await engine.SendAsync("POST", "/v1.47/containers/bbbb/kill")).Status, Is.EqualTo(409));
        Assert.That((await engine.SendAsync("DELETE", "/v1.47/containers/aaaa?force=1")).Status, Is.EqualTo(204), "a task's too");
        Assert.That((await engine.SendAsync("DELETE", "/v1.47/containers/bbbb?force=1")).Status, Is.EqualTo(204));
        Assert.That(containers.Calls, Is.EqualTo(new[] { "stop aaaa 3", "kill aaaa 1", "remove aaaa True", "remove bbbb True" }));
    }

    [TestCase("GET", "/v1.47/containers/{0}/stats?stream=0&one-shot=1", "\"usage\":3145728,\"stats\":{\"inactive_file\":1048576,")]
    [TestCase("GET", "/v1.47/containers/{0}/top?ps_args=aux%20x", "{\"Titles\":[\"PID\",\"CMD\"],\"Processes\":[[\"1\",\"aux x\"]]}")]
    [TestCase("POST", "/v1.47/containers/{0}/wait", "{\"StatusCode\":42}")]
    public async Task Running_containers_can_be_watched(string method, string path, string part)
    {
        await using var engine = await StartAsync(new FakeContainers(Running, Ended));
        Assert.That((await engine.SendAsync(method, string.Format(path, Running.Id))).Body, Does.Contain(part));
    }

    [TestCase("GET", "/v1.47/distribution/busybox:1.36/json", 501)]
    public async Task What_this_engine_does_not_do_is_said(string method, string path, int status)
    {
        await using var engine = await StartAsync(new FakeContainers());
        Assert.That((await engine.SendAsync(method, path)).Status, Is.EqualTo(status));
    }

    // The two streams come in either order.
    [TestCase(false, "\u0001\0\0\0\0\0\0\u0006HELLO\n", "\u0002\0\0\0\0\0\0\u0004bye\n")]
    [TestCase(true, "HELLO\n", "")]
    public async Task Exec_carries_both_streams_on_the_hijacked_connection(bool terminal, string output, string error)
    {
        var containers = new FakeContainers(Running);
        await using var engine = await StartAsync(containers);
        var flag = terminal ? "true" : "false";
        var created = await engine.SendAsync(
            "POST", "/v1.47/containers/web.1.x/exec", $"{{\"AttachStdin\":true,\"AttachStdout\":true,\"AttachStderr\":true,\"Tty\":{flag},\"Cmd\":[\"cat\",\"-\"]}}");
        Assert.That(created.Status, Is.EqualTo(201), created.Body);
        var id = JsonDocument.Parse(created.Body).RootElement.GetProperty("Id").GetString();

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = 20000 };
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(engine.Socket));
        var start = $"{{\"Detach\":false,\"Tty\":{flag}}}";
        await socket.SendAsync(Encoding.ASCII.GetBytes(
            $"POST /v1.47/exec/{id}/start HTTP/1.1\r\nHost: d\r\nContent-Type: application/json\r\nContent-Length: {start.Length}\r\n"
            + $"Connection: Upgrade\r\nUpgrade: tcp\r\n\r\n{start}"));
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        await using var stream = new NetworkStream(socket);
        Assert.That(await ReadHeadAsync(stream, deadline.Token), Does.StartWith("HTTP/1.1 101 UPGRADED\r\n"));
        await stream.WriteAsync("hello\n"u8.ToArray(), deadline.Token);
        socket.Shutdown(SocketShutdown.Send);
        using var rest = new MemoryStream();
        await stream.CopyToAsync(rest, deadline.Token);
        Assert.That(Encoding.ASCII.GetString(rest.ToArray()), Is.EqualTo(output + error).Or.EqualTo(error + output));
        Assert.That(containers.Calls, Is.EqualTo(new[] { "exec aaaa cat -" }));

        JsonElement state;
        do
        {
            state = JsonDocument.Parse((await engine.SendAsync("GET", $"/v1.47/exec/{id}/json")).Body).RootElement;
        }
        while (state.GetProperty("Running").GetBoolean() && !deadline.IsCancellationRequested);
        Assert.That(state.GetProperty("ExitCode").GetInt32(), Is.EqualTo(3));
        Assert.That((await engine.SendAsync("POST", $"/v1.47/exec/{id}/start", "{}")).Status, Is.EqualTo(409));
    }

    [Test]
    [CancelAfter(30_000)]
    public async Task A_process_that_nobody_is_attached_to_reads_end_of_file_and_may_write_as_much_as_it_likes(CancellationToken cancellationToken)
    {
        await using var engine = await StartAsync(new FakeContainers(Running));
        var created = await engine.SendAsync("POST", "/v1.47/containers/aaaa/exec", "{\"Cmd\":[\"cat\"]}");
        var id = JsonDocument.Parse(created.Body).RootElement.GetProperty("Id").GetString();
        Assert.That((await engine.SendAsync("POST", $"/v1.47/exec/{id}/start", "{\"Detach\":true}")).Status, Is.EqualTo(200));
        JsonElement state;
        do
        {
            cancellationToken.ThrowIfCancellationRequested();
            state = JsonDocument.Parse((await engine.SendAsync("GET", $"/v1.47/exec/{id}/json")).Body).RootElement;
        }
        while (state.GetProperty("Running").GetBoolean());
        Assert.That(state.GetProperty("ExitCode").GetInt32(), Is.EqualTo(3));
    }

    [Test]
    public async Task Exec_needs_a_running_container_and_a_command()
    {
        await using var engine = await StartAsync(new FakeContainers(Running, Ended));
        Assert.That((await engine.SendAsync("POST", "/v1.47/containers/bbbb/exec", "{\"Cmd\":[\"ls\"]}")).Status, Is.EqualTo(409));
        Assert.That((await engine.SendAsync("POST", "/v1.47/containers/aaaa/exec", "{}")).Status, Is.EqualTo(400));
        Assert.That((await engine.SendAsync("POST", "/v1.47/exec/nope/start", "{}")).Status, Is.EqualTo(404));
    }

    private static Task<TestEngine> StartAsync(FakeContainers containers) =>
        TestEngine.StartAsync(null, options => options with { Containers = containers });

    private static async Task<string> ReadHeadAsync(Stream stream, CancellationToken cancellationToken)
    {
        var head = new StringBuilder();
        var one = new byte[1];
        while (!head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            await stream.ReadExactlyAsync(one, cancellationToken);
            head.Append((char)one[0]);
        }

        return head.ToString();
    }
}
