using System.Net;
using System.Text.Json.Nodes;
using SwarmNet.EngineApi.Proxies;
using SwarmNet.EngineApi.Tests.Support;
using SwarmNet.Protocol;

namespace SwarmNet.EngineApi.Tests.Access;

[TestFixture]
internal sealed class ProxySocketTests
{
    private const string Enable = "traefik.enable=true";

    [Test]
    public async Task It_shows_only_the_routing_of_services_that_opt_in()
    {
        await using var engine = await TestEngine.StartManagerAsync(Swarm(), WithSocket);
        using var client = TestEngine.Client(ProxySocket.Beside(engine.Socket));
        var services = await GetAsync("services");
        var tasks = await GetAsync("""tasks?filters={"service":{"site":true,"hidden-db":true,"hidden-apart":true,"hidden-job":true}}""");
        var networks = await GetAsync("networks");

        Assert.That(JsonNode.Parse(services)!.AsArray().Select(service => $"{service!["ID"]}"), Is.EqualTo(["site"]));
        Assert.That(tasks, Does.Contain("10.0.1.3/24"));
        Assert.That(networks, Does.Contain("front"));
        Assert.That(services + tasks + networks, Does.Not.Contain("hidden"));

        Task<string> GetAsync(string path) => client.GetStringAsync(new Uri($"http://node/v1.44/{path}"));
    }

    [Test]
    public async Task It_refuses_every_other_route_of_the_API()
    {
        EngineApiOptions options = null!;
        await using var engine = await TestEngine.StartManagerAsync(Swarm(), given => options = WithSocket(given));
        using var client = TestEngine.Client(options.ProxySocketPath!);
        List<string> answered = [];
        foreach (var route in ServedRoutes.All(options, () => throw new InvalidOperationException(), null))
        {
            using var request = new HttpRequestMessage(new(route.Method), "http://node" + route.Pattern);
            using var response = await client.SendAsync(request);
            if (response.StatusCode != HttpStatusCode.Forbidden)
            {
                answered.Add($"{route.Method} {route.Pattern}");
            }
        }

        Assert.That(
            answered, Is.EquivalentTo(["GET /_ping", "HEAD /_ping", "GET /version", "GET /services", "GET /networks", "GET /tasks"]));
    }

    [Test]
    public async Task Without_a_manager_it_fails_because_an_empty_list_would_remove_all_routes()
    {
        await using var engine = await TestEngine.StartAsync(configure: WithSocket);
        using var client = TestEngine.Client(ProxySocket.Beside(engine.Socket));
        using var response = await client.GetAsync(new Uri("http://node/services"));
        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.ServiceUnavailable));
    }

    [TestCase("traefik.docker.network=front", "traefik.swarm.network=front traefik.swarm.lbswarm=true")]
    [TestCase("traefik.docker.LBSwarm=false", "traefik.swarm.lbswarm=false")]
    [TestCase("traefik.docker.allownonrunning=true", "traefik.swarm.lbswarm=true")]
    [TestCase("traefik.http.services.a.loadBalancer.sticky=true", "traefik.http.services.a.loadBalancer.sticky=true")]
    [TestCase("traefik.http.routers.a.middlewares=x@docker,y", "traefik.http.routers.a.middlewares=x@swarm,y traefik.swarm.lbswarm=true")]
    public void Labels_of_the_Docker_provider_become_the_swarm_providers(string label, string expected) =>
        Assert.That(
            SiteLabels.Of(ServiceOf("a", label).Spec).Select(one => $"{one.Key}={one.Value}"), Is.EquivalentTo(expected.Split(' ')));

    [TestCase("traefik.http.services.Shop.loadBalancer.server.port=80", "traefik.http.services.Shop.loadbalancer.server.weight=9")]
    [TestCase("traefik.http.services.shop.loadbalancer.server.weight=2", "traefik.http.services.shop.loadbalancer.server.weight=2")]
    [TestCase("traefik.tcp.services.shop.loadbalancer.server.port=80", "")]
    public void A_services_weight_becomes_that_of_its_server_in_Traefik(string label, string expected)
    {
        var spec = ServiceOf("a", label).Spec;
        spec.Annotations.Labels["swarmnet.weight"] = "9";

        var weights = SiteLabels.Of(spec).Where(one => one.Key.EndsWith("weight", StringComparison.Ordinal));

        Assert.That(string.Join(' ', weights.Select(one => $"{one.Key}={one.Value}")), Is.EqualTo(expected));
    }

    [TestCase(TaskState.Running, TaskState.Running, "shop", "site canary")]
    [TestCase(TaskState.Running, TaskState.Starting, "shop", "site")]
    [TestCase(TaskState.Running, TaskState.Starting, "other", "site canary")]
    [TestCase(TaskState.Failed, TaskState.Starting, "shop", "site canary")]
    public async Task A_site_without_a_running_task_leaves_its_share_to_those_with_one(
        TaskState site, TaskState canary, string balancer, string listed)
    {
        var swarm = Swarm();
        swarm.Services.Add(ServiceOf("canary", Enable, "front"));
        swarm.Tasks.Add(new SwarmTask { Id = "canary", ServiceId = "canary", DesiredState = TaskState.Running, Status = new() });
        foreach (var (id, state, name) in new[] { ("site", site, "shop"), ("canary", canary, balancer) })
        {
            var labels = swarm.Services.Single(one => one.Id == id).Spec.Annotations.Labels;
            labels[$"traefik.http.services.{name}.loadbalancer.server.port"] = "80";
            swarm.Tasks.Single(one => one.Id == id).Status.State = state;
        }

        await using var engine = await TestEngine.StartManagerAsync(swarm, WithSocket);
        using var client = TestEngine.Client(ProxySocket.Beside(engine.Socket));
        var services = JsonNode.Parse(await client.GetStringAsync(new Uri("http://node/services")))!.AsArray();

        Assert.That(services.Select(service => $"{service!["ID"]}"), Is.EquivalentTo(listed.Split(' ')));
    }

    private static EngineApiOptions WithSocket(EngineApiOptions options) =>
        options with { ProxySocketPath = ProxySocket.Beside(options.SocketPath) };

    /// <summary>Whatever a proxy must not learn has the word "hidden".</summary>
    private static StoreSnapshot Swarm()
    {
        var (proxy, job) = (ServiceOf("hidden-proxy", "a=b", "front"), ServiceOf("hidden-job", Enable, "front"));
        proxy.Spec.Task.Container.Mounts.Add(new Mount { Type = Mount.Types.MountType.Bind, Source = "/run/swarmnet/proxy.sock" });
        job.Spec.ReplicatedJob = new();
        var stopped = ServiceOf("hidden-stopped", Enable, "front");
        stopped.Spec.Annotations.Labels["swarmnet.stopped"] = "true";
        var swarm = new StoreSnapshot
        {
            Networks = { NetworkOf("front"), NetworkOf("hidden-back") },
            Services =
            {
                proxy, job, ServiceOf("site", Enable, "front", "hidden-back"), ServiceOf("hidden-db", "traefik.enable=false", "front"),
                ServiceOf("hidden-apart", Enable, "hidden-back"), stopped,
            },
        };
        swarm.Tasks.Add(swarm.Services.Select(service => new SwarmTask
        {
            Id = service.Id,
            ServiceId = service.Id,
            NodeId = "hidden",
            Spec = service.Spec.Task,
            DesiredState = TaskState.Running,
            Status = new() { State = TaskState.Running, Message = "hidden" },
            Networks = { swarm.Networks.Select(network => new NetworkAttachment { Network = network, Addresses = { "10.0.1.3/24" } }) },
        }));
        return swarm;
    }

    private static Annotations Named(string name) => new() { Name = name, Labels = { ["owner"] = "hidden" } };

    private static Network NetworkOf(string name) => new() { Id = name, Spec = new() { Annotations = Named(name) } };

    private static Service ServiceOf(string name, string label, params string[] networks) => new()
    {
        Id = name,
        Spec = new()
        {
            Annotations = Named(name),
            Task = new()
            {
                Container = new() { Image = "hidden", Env = { "A=hidden" }, Labels = { [label.Split('=')[0]] = label.Split('=')[1] } },
                Networks = { networks.Select(network => new NetworkAttachmentConfig { Target = network }) },
            },
        },
    };
}
