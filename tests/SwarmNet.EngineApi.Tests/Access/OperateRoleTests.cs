using System.Net.Sockets;
using System.Text;
using SwarmNet.EngineApi.Tests.Server;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Access;

/// <summary>What an operator may do to services, nodes and containers.</summary>
[TestFixture]
internal sealed class OperateRoleTests
{
    /// <summary>A manager with the task of <see cref="ContainerTests.Running"/>.</summary>
    public static Task<TestEngine> StartAsync(Func<EngineApiOptions, EngineApiOptions>? configure = null, Action<SwarmTask>? change = null)
    {
        var snapshot = Managers.Snapshot("L");
        snapshot.Tasks.Add(new SwarmTask
        {
            Id = "x",
            Slot = 1,
            NodeId = snapshot.Nodes[0].Id,
            ServiceAnnotations = new() { Name = "web" },
            Spec = new() { Container = new() },
            Status = new() { State = TaskState.Running, Container = new() { ContainerId = ContainerTests.Running.Id } },
        });
        change?.Invoke(snapshot.Tasks[0]);
        return TestEngine.StartManagerAsync(snapshot, options => (configure ?? (same => same))(options with { Containers = new FakeContainers(ContainerTests.Running) }), snapshot.Nodes[0]);
    }

    [Test]
    [Category("Peers")]
    public async Task The_stock_client_scales_restarts_rolls_back_and_drains_and_changes_nothing_else()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        var holder = await Holder.OfAsync(engine, "operate");
        await new Holder(engine).UpdateAsync("/services/web", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Image"] = "newer");
        var restarts = engine.Store.View.Services.All.Select(service => $"service update -d --force {service.Id}");
        foreach (var line in (string[])["service rollback -d web", "service scale -d web=7", .. restarts, "node update --availability drain node2"])
        {
            var (exitCode, text) = await holder.DockerAsync(null, line.Split(' '));
            Assert.That(exitCode, Is.Zero, $"{line}: {text}");
        }

        foreach (var line in (string[])["service update -d --env-add A=evil web", "service update -d --label-add a=evil web", "service rm web", "node promote node2", "node update --label-add a=b node2"])
        {
            Assert.That((await holder.DockerAsync(null, line.Split(' '))).Text, Does.Contain("role operate"), line);
        }
    }

    [Test]
    [Category("Peers")]
    public async Task It_enters_a_task_without_privileges([Values] bool isInOtherEngine)
    {
        await using var other = await TestEngine.StartAsync(configure: options => options with { Containers = new FakeContainers(ContainerTests.Running) });
        await using var engine = await StartAsync(options => isInOtherEngine ? options with { Containers = null, OtherEngine = new OtherEngine(other.Socket, "20.10", "1.41") } : options);
        var holder = await Holder.OfAsync(engine, "operate");
        Assert.That(await holder.DockerAsync("hi\n", "exec", "-i", "web.1.x", "cat"), Is.EqualTo((3, "HI\nbye\n")));
        await holder.OkAsync("GET /containers/aaa/top");

        var admins = await new Holder(engine).OkAsync("POST /containers/aaa/exec", "{'Cmd':['sh'],'Privileged':true}");
        Assert.That(await holder.AskAsync($"POST /exec/{admins["Id"]}/start", "{'Detach':true}"), Does.StartWith("403").And.Contain("privileged"));
        Assert.That(await holder.AskAsync("POST /containers/aaa/exec", "{'Cmd':['sh'],'privileged':true}"), Does.StartWith("403"));
        Assert.That(await holder.AskAsync("GET /containers/aaa/top?ps_args=&ps_args=axe"), Does.StartWith("403"));
    }

    [TestCase(true, "a bind mount of /run")]
    [TestCase(false, "no task of the swarm")]
    public async Task It_enters_neither_a_task_that_has_its_host_nor_a_container_that_another_task_claims(bool hasHost, string sentence)
    {
        await using var engine = await StartAsync(change: hasHost ? task => task.Spec.Container.Mounts.Add(new Mount { Source = "/run" }) : task => task.Id = "liar");
        var holder = await Holder.OfAsync(engine, "operate");
        var admins = await new Holder(engine).OkAsync("POST /containers/aaa/exec", "{'Cmd':['sh']}");
        foreach (var line in (string[])["POST /containers/web.1.x/exec", "POST /containers/a/attach", "GET /containers/a/archive", "PUT /containers/a/archive", $"POST /exec/{admins["Id"]}/start"])
        {
            Assert.That(await holder.AskAsync(line, "{'Cmd':['sh']}"), Does.StartWith("403").And.Contain(sentence), line);
        }
    }

    [Test]
    [CancelAfter(60_000)]
    public async Task An_upgrade_that_another_engine_declines_carries_no_second_request(CancellationToken cancellationToken)
    {
        var containers = new FakeContainers(ContainerTests.Running);
        await using var other = await TestEngine.StartAsync(configure: options => options with { Containers = containers });
        await using var engine = await StartAsync(options => options with { Containers = null, OtherEngine = new OtherEngine(other.Socket, "20.10", "1.41") });
        var holder = await Holder.OfAsync(engine, "operate");
        var exec = await holder.OkAsync("POST /containers/aaa/exec", "{'Cmd':['sh']}");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(engine.Socket), cancellationToken);
        var requests = $"POST /exec/{exec["Id"]}/start HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer {holder.Token}\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n"
            + "Content-Type: application/json\r\nContent-Length: 15\r\n\r\n{\"Detach\":true}"
            + "DELETE /containers/aaa?force=1 HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n";
        await socket.SendAsync(Encoding.ASCII.GetBytes(requests), cancellationToken);
        using var reader = new StreamReader(new NetworkStream(socket));
        Assert.That((await reader.ReadToEndAsync(cancellationToken)).Split("HTTP/1.1"), Has.Length.EqualTo(2));
        Assert.That(containers.Calls, Is.EqualTo(["exec aaaa sh"]));
    }
}
