using System.Net.Sockets;
using System.Text.Json;
using System.Text.Json.Nodes;

/// <summary>What the runtime calls (CNI specification 1.0.0). It keeps no state: it hands each request to the agent.</summary>
internal static class Plugin
{
    private static readonly string[] Versions = ["0.4.0", "1.0.0"];

    public static async Task<int> RunAsync(string command)
    {
        string version = Versions[^1];
        JsonObject result;
        try
        {
            var config = JsonNode.Parse(await Console.In.ReadToEndAsync()) as JsonObject ?? throw new JsonException("It is no object.");
            version = $"{config["cniVersion"] ?? version}";
            result = command == "VERSION" ? new() { ["supportedVersions"] = JsonSerializer.SerializeToNode(Versions) }
                : Versions.Contains(version) ? await AskAgentAsync($"{config["agent"] ?? "/run/swarmnet-cni"}", Read(command, config))
                : throw new CniException(1, $"The cniVersion must be {string.Join(" or ", Versions)}.");
        }
        catch (JsonException error)
        {
            result = new CniException(6, $"The network configuration cannot be read: {error.Message}").ToJson();
        }
        catch (CniException error)
        {
            result = error.ToJson();
        }

        // DEL and CHECK print nothing when they succeed.
        if (result.Count > 0)
        {
            result["cniVersion"] = version;
            foreach (var ip in version == "0.4.0" ? result["ips"]?.AsArray() ?? [] : [])
            {
                ip!["version"] = "4";
            }

            Console.WriteLine(result.ToJsonString());
        }

        return result.ContainsKey("code") ? 1 : 0;
    }

    private static Request Read(string command, JsonObject config)
    {
        // Podman passes --ip and --mac-address here.
        var arguments = (Environment.GetEnvironmentVariable("CNI_ARGS") ?? "").Split(';').Select(pair => pair.Split('=', 2))
            .ToLookup(pair => pair[0], pair => pair[^1]);
        var ips = config["runtimeConfig"]?["ips"] as JsonArray ?? [];
        if (command == "ADD" && (config["ipam"] ?? config["prevResult"] ?? ips.ElementAtOrDefault(1)) is { } unsupported)
        {
            throw new CniException(2, $"This plugin comes first and assigns one address itself; it cannot use {unsupported.GetPath()}.");
        }

        if (command == "ADD" && arguments.Contains("MAC"))
        {
            throw new CniException(4, "CNI_ARGS cannot have MAC: other hosts derive a container's MAC address from its IP address.");
        }

        return new(
            command,
            Variable("CNI_CONTAINERID"),
            Variable("CNI_IFNAME"),
            command == "DEL" ? "" : Variable("CNI_NETNS"),
            ips.FirstOrDefault()?.ToString().Split('/')[0] ?? arguments["IP"].LastOrDefault(),
            config["runtimeConfig"]?["portMappings"]?.Deserialize<PortMapping[]>(JsonSerializerOptions.Web) ?? []);

        static string Variable(string name) =>
            Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : throw new CniException(4, $"{name} is not set.");
    }

    private static async Task<JsonObject> AskAgentAsync(string folder, Request request)
    {
        try
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(Agent.SocketOf(folder)), timeout.Token);
            await using var agent = new NetworkStream(socket);
            await JsonSerializer.SerializeAsync(agent, request, cancellationToken: timeout.Token);
            socket.Shutdown(SocketShutdown.Send);
            return (await JsonNode.ParseAsync(agent, cancellationToken: timeout.Token))!.AsObject();
        }
        catch (Exception error) when (error is SocketException or IOException or JsonException or OperationCanceledException)
        {
            throw new CniException(11, $"The agent of {folder} does not answer; start it, and try again. {error.Message}");
        }
    }
}

/// <summary>What the plugin asks the agent.</summary>
internal sealed record Request(
    string Command, string ContainerId, string Interface, string NamespacePath, string? Address, PortMapping[] Ports);

/// <summary>An item of the <c>portMappings</c> capability.</summary>
internal sealed record PortMapping(ushort HostPort, ushort ContainerPort, string? Protocol, string? HostIp);

/// <summary>A failure with the specification's error code. Codes from 100 on are a plugin's own.</summary>
internal sealed class CniException(int code, string message) : Exception(message)
{
    public JsonObject ToJson() => new() { ["code"] = code, ["msg"] = Message };
}
