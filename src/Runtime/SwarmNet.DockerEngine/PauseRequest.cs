using System.Text.Json.Nodes;
using SwarmNet.Engine.Containers;
using static SwarmNet.DockerEngine.ContainerRequest;

namespace SwarmNet.DockerEngine;

/// <summary>A pause container, and the container that shares its network, in the words of the Docker Engine API (<c>POST /containers/create</c>).</summary>
internal static class PauseRequest
{
    /// <summary>Their image, which has no files.</summary>
    public const string Image = "swarmnet-pause";

    /// <summary>How their names begin.</summary>
    public const string NamePrefix = "swarmnet-pause-";

    /// <summary>On a pause container: the id of the container that it is for.</summary>
    public const string ForLabel = "swarmnet.pause-for";

    /// <summary>On that container, as JSON: the pause container's <c>Name</c>, and the fields that the engine refuses or overwrites where a network is shared.</summary>
    public const string Label = "swarmnet.pause";

    /// <summary>Says in the place of the runtime that a container is ours: a field of <c>HostConfig</c>, which no image can set, and one that the engine only keeps.</summary>
    public const string MarkField = "ContainerIDFile";

    private const string Nobody = "65534";

    /// <summary>Changes a request for a container with our runtime into one that does without.</summary>
    public static void Share(JsonObject create)
    {
        var host = ObjectIn(create, "HostConfig");
        host.Remove("Runtime");
        host[MarkField] = NamespaceRuntime.Name;
        if (EngineMessage.Text(host["NetworkMode"]) == "host")
        {
            return;
        }

        // By name, which the engine looks up at each start: the pause container is made later, when the id that is the default host name is known.
        var name = NamePrefix + Guid.NewGuid().ToString("n");
        var kept = new JsonObject { ["Name"] = name };
        foreach (var (parent, field) in new[] { (create, "Hostname"), (create, "Domainname"), (host, "Dns"), (host, "ExtraHosts") })
        {
            kept[field] = parent[field]?.DeepClone();
            parent.Remove(field);
        }

        ObjectIn(create, "Labels")[Label] = kept.ToJsonString();
        host["NetworkMode"] = "container:" + name;
        create.Remove("NetworkDisabled");
        create.Remove("ExposedPorts");

        // What the engine sets only for containers with a network of their own.
        var sysctls = ObjectIn(host, "Sysctls");
        sysctls["net.ipv4.ip_unprivileged_port_start"] ??= "0";
        sysctls["net.ipv4.ping_group_range"] ??= "0 2147483647";
    }

    /// <summary>What <see cref="Label"/> holds; null for a container that needs no pause container.</summary>
    public static JsonNode? KeptIn(IReadOnlyDictionary<string, string> labels) => labels.TryGetValue(Label, out var text) ? JsonNode.Parse(text) : null;

    /// <summary>The pause container: it enters the namespace, gives up the right to do so with its user, and sleeps.</summary>
    /// <param name="container">Whose it is.</param>
    /// <param name="namespacePath">The network namespace.</param>
    /// <param name="programFolders">Where the host has its programs and their libraries.</param>
    public static JsonObject Of(ContainerRecord container, string namespacePath, IEnumerable<string> programFolders) => new()
    {
        [nameof(Image)] = Image,
        ["Entrypoint"] = new JsonArray("nsenter", "--net=/netns", "-S", Nobody, "-G", Nobody, "sleep", "infinity"),
        ["Hostname"] = container.Hostname,
        ["Domainname"] = EngineMessage.Text(KeptIn(container.Labels)?["Domainname"]),
        ["StopSignal"] = "SIGKILL",
        ["Labels"] = new JsonObject { [ForLabel] = container.Id },
        ["HostConfig"] = new JsonObject
        {
            // Not NetworkDisabled, which is faster: the engine would have no statistics at all for who shares this network.
            ["NetworkMode"] = "none",
            ["Mounts"] = new JsonArray([Bind(namespacePath, "/netns"), .. programFolders.Select(folder => Bind(folder, folder))]),
            ["ReadonlyRootfs"] = true,
            ["CapDrop"] = new JsonArray("ALL"),
            ["CapAdd"] = new JsonArray("SYS_ADMIN", "SETUID", "SETGID"),
            ["SecurityOpt"] = new JsonArray("no-new-privileges", "label=disable"),
            // It is the first process whose network is shared, whatever the engine's default.
            ["Init"] = false,
            ["LogConfig"] = new JsonObject { ["Type"] = "json-file" },
        },
    };

    private static JsonObject Bind(string source, string target) => new() { ["Type"] = "bind", ["Source"] = source, ["Target"] = target, ["ReadOnly"] = true };
}
