using System.Net;
using Docker.DotNet;
using Docker.DotNet.Models;
using SwarmNet.EngineApi.Tests.Support;

namespace SwarmNet.EngineApi.Tests.Server;

/// <summary>Docker.DotNet against this server: a client that reads every answer into types and fails where one does not fit.</summary>
[TestFixture]
internal sealed class DockerDotNetTests
{
    [Test]
    public async Task What_a_recorded_swarm_consists_of_is_read()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        using var client = Client(engine);

        Assert.That((await client.Swarm.ListNodesAsync()).Select(node => node.Description!.Hostname), Is.EquivalentTo(new[] { "node1", "node2", "node3" }));
        Assert.That((await client.Swarm.ListServicesAsync()).Select(service => service.Spec!.Name), Has.Member("web").And.Member("rich"));
        Assert.That((await client.Tasks.ListAsync(new TasksListParameters())).Select(task => task.Status!.State), Has.Member(TaskState.Running));
        Assert.That((await client.Networks.ListNetworksAsync()).Select(network => network.Name), Has.Member("net1").And.Member("ingress"));
        Assert.That(await client.Secrets.ListAsync(), Is.Not.Empty);
        Assert.That(await client.Configs.ListConfigsAsync(), Is.Not.Empty);
        Assert.That((await client.Swarm.InspectSwarmAsync()).JoinTokens!.Worker, Does.StartWith("SWMTKN-1-"));
        Assert.That((await client.System.GetSystemInfoAsync()).Swarm!.NodeID, Is.EqualTo("l913u9yfotbcid7ufifhbcebk"));
    }

    [Test]
    public async Task A_service_lives_from_create_to_remove()
    {
        await using var engine = await TestEngine.StartRecordedAsync();
        using var client = Client(engine);
        var spec = new ServiceSpec
        {
            Name = "made",
            TaskTemplate = new()
            {
                ContainerSpec = new() { Image = "busybox:1.36", StopGracePeriod = TimeSpan.FromSeconds(3), Mounts = [new() { Type = "tmpfs", Target = "/t" }] },
                RestartPolicy = new() { Condition = "on-failure" },
            },
            Mode = new() { Replicated = new() { Replicas = 2 } },
            EndpointSpec = new() { Ports = [new() { TargetPort = 80, PublishedPort = 8123, Protocol = "tcp" }] },
        };

        var id = (await client.Swarm.CreateServiceAsync(new() { Service = spec })).ID!;
        var made = await client.Swarm.InspectServiceAsync(id);
        Assert.That(made.Spec!.TaskTemplate!.ContainerSpec!.StopGracePeriod, Is.EqualTo(TimeSpan.FromSeconds(3)));
        made.Spec.Mode!.Replicated!.Replicas = 5;
        await client.Swarm.UpdateServiceAsync(id, new() { Service = made.Spec, Version = (long)made.Version!.Index! });
        Assert.That(engine.Store.View.Services.Get(id)!.Spec.Replicated.Replicas, Is.EqualTo(5));
        await client.Swarm.RemoveServiceAsync(id);

        Assert.That(
            async () => await client.Swarm.InspectServiceAsync(id),
            Throws.InstanceOf<DockerApiException>().With.Property(nameof(DockerApiException.StatusCode)).EqualTo(HttpStatusCode.NotFound));
    }

    [TestCase(false, "HELLO\n", "bye\n")]
    [TestCase(true, "HELLO\n", "")]
    public async Task Exec_goes_on_after_the_client_has_closed_its_half(bool terminal, string output, string error)
    {
        await using var engine = await TestEngine.StartAsync(configure: options => options with { Containers = new FakeContainers(ContainerTests.Running) });
        using var client = Client(engine);
        var exec = await client.Exec.CreateContainerExecAsync(
            "web.1.x", new() { Cmd = ["cat", "-"], AttachStdin = true, AttachStdout = true, AttachStderr = true, TTY = terminal });

        using var stream = await client.Exec.StartContainerExecAsync(exec.ID, new() { TTY = terminal });
        await stream.WriteAsync("hello\n"u8.ToArray(), 0, 6, CancellationToken.None);
        stream.CloseWrite();

        Assert.That(await stream.ReadOutputToEndAsync(CancellationToken.None), Is.EqualTo((output, error)));
    }

    private static DockerClient Client(TestEngine engine) => new DockerClientBuilder().WithEndpoint(new Uri("unix://" + engine.Socket)).Build();
}
