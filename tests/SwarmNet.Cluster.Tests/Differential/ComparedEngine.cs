using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using SwarmNet.Manager.Peers;

namespace SwarmNet.Cluster.Tests.Differential;

/// <summary>One of the two engines that get the same requests. What it does is reduced to observations: values by key.</summary>
internal sealed partial class ComparedEngine(StockEngine host, string version) : IAsyncDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler
    {
        ConnectCallback = async (_, cancellationToken) =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint($"{host.Folder}/run/docker.sock"), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        },
    });

    public static string PathOf(string file) => Path.Combine(TestContext.CurrentContext.TestDirectory, "Differential", file);

    /// <summary>Runs a function of <c>scenarios.sh</c> on the engine's host.</summary>
    public Task<string> RunAsync(string function) => host.OnHostAsync($". {PathOf("scenarios.sh")}; {function}", CancellationToken.None);

    public async Task<(int Status, string Body)> SendAsync(HttpMethod method, string path, JsonNode? body = null)
    {
        using var request = new HttpRequestMessage(method, $"http://localhost/v{version}{path}");
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        using var response = await _http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Creates, starts, inspects and removes a container, which runs <c>probe.sh</c>.</summary>
    public async Task<Dictionary<string, string>> ObserveAsync(string name, JsonNode request)
    {
        var since = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        var id = (string)JsonNode.Parse(await AskAsync(HttpMethod.Post, "/containers/create?name=" + name, request))!["Id"]!;
        await AskAsync(HttpMethod.Post, $"/containers/{id}/start");
        var seen = new Dictionary<string, string>();
        foreach (var line in (await RunAsync($"probed {id}")).Split('\n').Select(line => line.TrimEnd('\r').Split('=', 2)))
        {
            seen["inside." + line[0]] = line.ElementAtOrDefault(1) ?? "";
        }

        var inspect = JsonNode.Parse(await AskAsync(HttpMethod.Get, $"/containers/{id}/json"))!;
        foreach (var part in new[] { "HostConfig", "Config", "Path", "Args", "Name" })
        {
            Flatten(seen, part, inspect[part]);
        }

        Flatten(seen, "Ports", inspect["NetworkSettings"]!["Ports"]);
        seen["Networks"] = string.Join(' ', inspect["NetworkSettings"]!["Networks"]!.AsObject().Select(network => network.Key));
        foreach (var mount in inspect["Mounts"]!.AsArray())
        {
            Flatten(seen, $"Mounts.{mount!["Destination"]}", mount);
        }

        AddBundle(seen, JsonNode.Parse(await RunAsync($"bundle {id}"))!);
        await AskAsync(HttpMethod.Delete, $"/containers/{id}?force=1&v=1");
        seen["events"] = await RunAsync($"events_of {id} {since}");
        return seen.ToDictionary(
            one => one.Key, one => Ids().Replace(one.Value, "ID").Replace(host.Name, "HOST", StringComparison.Ordinal));
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await host.DisposeAsync();
    }

    /// <summary>The parts of <c>config.json</c> whose effect the probe cannot see, or only on some hosts.</summary>
    private static void AddBundle(Dictionary<string, string> seen, JsonNode bundle)
    {
        foreach (var path in new[]
        {
            "process.args", "process.cwd", "process.user", "process.rlimits", "process.oomScoreAdj", "process.noNewPrivileges",
                "process.terminal",
            "root.readonly", "annotations", "linux.sysctl", "linux.maskedPaths", "linux.readonlyPaths", "linux.rootfsPropagation",
            "linux.resources.memory", "linux.resources.cpu", "linux.resources.pids", "linux.seccomp.defaultAction",
        })
        {
            Flatten(seen, "oci." + path, path.Split('.').Aggregate((JsonNode?)bundle, (node, name) => node?[name]));
        }

        // The runtimes take these for absent.
        foreach (var (key, _) in seen.Where(one => one.Key.StartsWith("oci.", StringComparison.Ordinal)
            && one.Value is "0" or "false" or "null" or "[]"))
        {
            seen.Remove(key);
        }

        // Docker's order of groups varies from run to run.
        if (bundle["process"]?["user"]?["additionalGids"] is JsonArray { Count: > 0 } groups)
        {
            seen["oci.process.user.additionalGids"] = $"[{string.Join(',', groups.Select(group => (uint)group!).Order())}]";
        }

        seen["oci.namespaces"] = string.Join(' ', bundle["linux"]!["namespaces"]!.AsArray().Select(one => (string?)one!["type"]).Order());
        seen["oci.devices"] = string.Join(' ', bundle["linux"]!["resources"]!["devices"]!.AsArray()
            .Where(rule => (int?)rule!["major"] == 7).Select(rule => rule!["access"]));
    }

    private static void Flatten(Dictionary<string, string> seen, string key, JsonNode? node)
    {
        if (node is JsonObject fields)
        {
            fields.ToList()
                .ForEach(field => Flatten(seen, $"{key}.{field.Key}", field.Value is JsonObject { Count: 0 } ? "{}" : field.Value));
        }
        else if (node is JsonArray { Count: > 0 } list && list[0] is JsonObject)
        {
            seen[key] = string.Join(';', list.Select(item => string.Join(' ', item!.AsObject().Select(f => $"{f.Key}:{f.Value}").Order())));
        }
        else
        {
            seen[key] = node is JsonValue ? node.ToString() : node?.ToJsonString() ?? "null";
        }
    }

    [GeneratedRegex(@"\b[0-9a-f]{64}\b|\b[0-9a-f]{12}\b")]
    private static partial Regex Ids();

    private async Task<string> AskAsync(HttpMethod method, string path, JsonNode? body = null)
    {
        var (status, answer) = await SendAsync(method, path, body);
        Assert.That(status, Is.LessThan(300), $"API {version}, {path}: {answer}");
        return answer;
    }
}
