using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace SwarmNet.Cluster.Tests.PowerCuts;

/// <summary>What a host's API shows of everything that must outlive a boot, with one line for each object.</summary>
internal static class HostState
{
    private static readonly string[] s_swarmLists = ["nodes", "services", "secrets", "configs"];

    public static async Task<List<string>> ReadAsync(HttpClient api)
    {
        List<string> lines = [];
        foreach (var listed in await ListAsync("containers/json?all=1"))
        {
            var container = await GetAsync($"containers/{listed["Id"]}/json");
            var networks = container["NetworkSettings"]!["Networks"]!.AsObject().Select(network => network.Key).Order();
            var (isRunning, policy) = (container["State"]!["Running"], container["HostConfig"]!["RestartPolicy"]);
            Add("container", container["Name"], isRunning, policy, string.Join(' ', networks));
        }

        foreach (var volume in (await GetAsync("volumes"))["Volumes"]!.AsArray())
        {
            Add("volume", volume!["Name"], await DigestAsync(api, $"{volume["Name"]}"));
        }

        (await ListAsync("images/json?all=1")).ForEach(image => Add("image", image["Id"], image["RepoTags"]));
        (await ListAsync("plugins")).ForEach(plugin => Add("plugin", plugin["Name"], plugin["Settings"]));

        // A swarm's own networks come and go in the background.
        (await ListAsync("networks")).FindAll(network => $"{network["Name"]}" is not ("docker_gwbridge" or "ingress"))
            .ForEach(network => Add("network", network["Name"], network["Driver"]));

        var swarm = (await GetAsync("info"))["Swarm"]!;
        Add("membership", swarm["LocalNodeState"], swarm["NodeID"], swarm["ControlAvailable"]);
        if ((bool)swarm["ControlAvailable"]!)
        {
            Add("swarm", (await GetAsync("swarm"))["Spec"]);
            (await ListAsync("swarmnet/access")).ForEach(grant => Add("grant", grant));
            (await ListAsync("swarmnet/invitations")).ForEach(invitation => Add("invitation", invitation));
            foreach (var kind in s_swarmLists)
            {
                (await ListAsync(kind)).ForEach(one => Add(kind, one["ID"], one["Spec"]));
            }
        }

        return [.. lines.Order(StringComparer.Ordinal)];

        void Add(string kind, params JsonNode?[] parts) =>
            lines.Add($"{kind} {string.Join(' ', parts.Select(part => part?.ToJsonString()))}");

        async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await api.GetStringAsync($"http://host/{path}"))!;

        async Task<List<JsonNode>> ListAsync(string path) => [.. (await GetAsync(path)).AsArray().OfType<JsonNode>()];
    }

    /// <summary>Of the names and contents of a volume's files.</summary>
    private static async Task<string> DigestAsync(HttpClient api, string volume)
    {
        var archive = await api.GetByteArrayAsync($"http://host/swarmnet/volumes/{volume}/archive?live=1");
        await using var reader = new TarReader(new MemoryStream(archive));
        List<string> files = [];
        while (await reader.GetNextEntryAsync() is { } entry)
        {
            var digest = await SHA256.HashDataAsync(entry.DataStream ?? Stream.Null);
            files.Add($"{entry.Name} {entry.LinkName} {Convert.ToHexString(digest)}");
        }

        var all = System.Text.Encoding.UTF8.GetBytes(string.Join('\n', files.Order(StringComparer.Ordinal)));
        return $"{files.Count} files, {Convert.ToHexString(SHA256.HashData(all))}";
    }
}
