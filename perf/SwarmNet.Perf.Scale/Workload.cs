using System.Net;
using System.Text.Json.Nodes;

namespace SwarmNet.Perf.Scale;

/// <summary>The requests that the managers get: the same for ours and for Docker's.</summary>
internal sealed class Workload(ManagerApi api)
{
    public const int SmallReplicas = 50;

    private const int ServicesPerNetwork = 20;

    /// <summary>Drains the managers, and makes an ingress network with room for all nodes.</summary>
    public async Task PrepareAsync()
    {
        foreach (var node in (await api.GetAsync("nodes")).AsArray())
        {
            await InsistAsync(() => UpdateAsync($"nodes/{node!["ID"]}", spec => spec["Availability"] = "drain"));
        }

        await InsistAsync(() => api.SendAsync(HttpMethod.Delete, "networks/ingress"));
        await CreateNetworkAsync("wide-ingress", "10.255.0.0/16", isIngress: true);
    }

    /// <summary>Twenty services share an overlay network, and every tenth publishes a port.</summary>
    /// <param name="services">How many to create.</param>
    /// <param name="pace">Awaited after each twenty, with the number of tasks so far.</param>
    public async Task CreateSmallAsync(int services, Func<int, Task> pace)
    {
        for (var i = 0; i < services; i++)
        {
            var network = i / ServicesPerNetwork;
            if (i % ServicesPerNetwork == 0)
            {
                await pace(i * SmallReplicas);
                await CreateNetworkAsync($"net{network}", $"10.{1 + (network / 16)}.{network % 16 * 16}.0/20");
            }

            await CreateServiceAsync($"small{i}", SmallReplicas, $"net{network}", i % 10 == 0 ? 10_000 + i : null);
        }
    }

    public async Task CreateLargeAsync(int replicas)
    {
        await CreateNetworkAsync("large", "10.128.0.0/16");
        await CreateServiceAsync("large", replicas, "large", port: null);
    }

    public Task CreateGlobalAsync() => CreateServiceAsync("global", replicas: null, network: null, port: null);

    public Task UpdateLargeAsync() => UpdateAsync("services/large", spec => spec["TaskTemplate"]!["ContainerSpec"]!["Image"] = "app:2");

    /// <summary>Traefik's pattern: services, networks, then the running tasks of each service.</summary>
    public async Task PollAsync()
    {
        var services = (await api.GetAsync("services")).AsArray();
        await api.SendAsync(HttpMethod.Get, """networks?filters={"scope":["swarm"]}""");
        foreach (var service in services)
        {
            await api.SendAsync(HttpMethod.Get, $$"""tasks?filters={"service":["{{service!["ID"]}}"],"desired-state":["running"]}""");
        }
    }

    /// <summary>What <c>node ls</c>, <c>service ls</c> and <c>service ps</c> of the large service ask for.</summary>
    public async Task ListAsync()
    {
        await api.SendAsync(HttpMethod.Get, "nodes");
        await api.SendAsync(HttpMethod.Get, "services?status=true");
        await api.SendAsync(HttpMethod.Get, """tasks?filters={"service":["large"]}""");
    }

    /// <summary>Docker removes the ingress network in the background, and a busy swarm may elect another leader.</summary>
    private static async Task InsistAsync(Func<Task> request, bool mayExist = false)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await request();
                return;
            }
            catch (HttpRequestException e) when (mayExist && attempt > 1 && e.StatusCode == HttpStatusCode.Conflict)
            {
                // The attempt before was stored after all.
                return;
            }
            catch (HttpRequestException) when (attempt < 30)
            {
                await Task.Delay(1000);
            }
        }
    }

    private async Task UpdateAsync(string path, Action<JsonNode> change)
    {
        var stored = await api.GetAsync(path);
        change(stored["Spec"]!);
        await api.SendAsync(HttpMethod.Post, $"{path}/update?version={stored["Version"]!["Index"]}", stored["Spec"]!.ToJsonString());
    }

    private Task CreateAsync(string path, bool mayExist, string json) =>
        InsistAsync(() => api.SendAsync(HttpMethod.Post, path, json), mayExist);

    private Task CreateNetworkAsync(string name, string subnet, bool isIngress = false) => CreateAsync(
        "networks/create",
        mayExist: !isIngress,
        $$"""
        { "Name": "{{name}}", "Driver": "overlay", "Ingress": {{(isIngress ? "true" : "false")}},
          "IPAM": { "Driver": "default", "Config": [{ "Subnet": "{{subnet}}" }] } }
        """);

    private Task CreateServiceAsync(string name, int? replicas, string? network, int? port) => CreateAsync(
        "services/create",
        mayExist: true,
        $$"""
        { "Name": "{{name}}", "Labels": { "traefik.enable": "true" },
          "TaskTemplate": {
            "ContainerSpec": { "Image": "app:1", "Args": ["serve"], "Env": ["MODE=production", "NAME={{name}}"] },
            "Networks": [{{(network is null ? "" : $$"""{ "Target": "{{network}}" }""")}}] },
          "Mode": { {{(replicas is null ? "\"Global\": {}" : $$""" "Replicated": { "Replicas": {{replicas}} }""")}} },
          "UpdateConfig": { "Parallelism": 200 },
          "EndpointSpec": { "Ports": [{{(port is null ? "" : $$"""{ "TargetPort": 80, "PublishedPort": {{port}} }""")}}] } }
        """);
}
