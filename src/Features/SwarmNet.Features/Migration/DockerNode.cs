using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using SwarmNet.Ca;
using SwarmNet.Engine.Images;
using SwarmNet.Linux;

namespace SwarmNet.Features.Migration;

/// <summary>A running task whose stop grace period is longer than the time that Docker gives containers when it shuts down.</summary>
internal sealed record SlowTask(string Name, string ContainerId, int Pid, string StopSignal, TimeSpan Grace);

/// <summary>What a Docker Engine stores about its own node. Its files are only read. Errors are <see cref="MigrationException"/>.</summary>
/// <param name="root">Docker's data root.</param>
internal sealed class DockerNode(string root)
{
    private static readonly TimeSpan s_shutdownGrace = TimeSpan.FromSeconds(10);

    public string SwarmFolder => Path.Combine(root, "swarm");

    /// <summary>The address options of <c>docker swarm init</c> or <c>join</c>; empty where Docker chooses.</summary>
    public static (string Listen, string Advertise, string DataPath) AddressesIn(string swarmFolder) => Read(
        Path.Combine(swarmFolder, "docker-state.json"),
        state => (Text(state, "ListenAddr"), Text(state, "AdvertiseAddr"), Text(state, "DataPathAddr")));

    /// <summary>Gives copied images the digests under which tasks use them, which an image archive does not carry.</summary>
    public static async Task NameImagesAsync(ImageStore store, Dictionary<string, string> images, CancellationToken cancellationToken)
    {
        foreach (var (reference, id) in images)
        {
            if (ImageReference.TryParse(reference, out var name, out _) && name.Digest is not null && store.Find(id ?? "") is { } image)
            {
                await store.AddDigestAsync(image.Id, $"{name.Repository}@{name.Digest}", manifest: null, cancellationToken);
            }
        }
    }

    public List<Peer> Managers() => Read(
        Path.Combine(SwarmFolder, "state.json"),
        peers => peers.EnumerateArray().Select(peer => new Peer { NodeId = Text(peer, "node_id"), Addr = Text(peer, "addr") }).ToList());

    /// <summary>The node's certificate without its key.</summary>
    public X509Certificate2 PublicCertificate() =>
        X509Certificate2.CreateFromPem(File.ReadAllText(Path.Combine(SwarmFolder, "certificates", "swarm-node.crt")));

    /// <summary>The certificate of a worker, whose key is never encrypted. It may have expired.</summary>
    public NodeCertificate WorkerCertificate()
    {
        var folder = Path.Combine(SwarmFolder, "certificates");
        try
        {
            // Docker's headers in the key's block are not PEM as RFC 7468 has it.
            var lines = File.ReadLines(Path.Combine(folder, "swarm-node.key")).Where(line => line.Length > 0 && !line.Contains(':'));
            var key = Encoding.ASCII.GetBytes(string.Join('\n', lines) + "\n");
            var trusted = TrustRoot.Parse(File.ReadAllBytes(Path.Combine(folder, "swarm-root-ca.crt")));
            var certificate =
                NodeCertificate.Create(File.ReadAllBytes(Path.Combine(folder, "swarm-node.crt")), key, trusted, requireValidNow: false);
            return certificate.Identity.NodeRole == NodeRole.Worker ? certificate : throw new CaException("It is a manager's.");
        }
        catch (Exception e) when (e is IOException or CaException or CryptographicException)
        {
            throw new MigrationException($"Docker's certificate in {folder} cannot be used. {e.Message} "
                + "If this node is being demoted or the CA is being rotated, try again when that has ended.");
        }
    }

    /// <summary>The name of a container whose process still runs; null if there is none.</summary>
    public string? RunningContainer() => Directory.GetDirectories(Path.Combine(root, "containers"))
        .Select(folder => Path.Combine(folder, "config.v2.json")).Where(StoredPath.IsFile)
        .Select(path => Read(path, container => IsAlive(Text(container, "ID"), container.GetProperty("State").GetProperty("Pid").GetInt32())
            ? Text(container, "Name").TrimStart('/')
            : null))
        .FirstOrDefault(name => name is not null);

    public JsonElement ContainerRecord(string id) => Read(Path.Combine(root, "containers", id, "config.v2.json"), record => record);

    public HashSet<string> ContainerIds() => !StoredPath.IsFolder(Path.Combine(root, "containers")) ? []
        : [.. new DirectoryInfo(Path.Combine(root, "containers")).EnumerateDirectories().Select(folder => folder.Name)];

    public List<SlowTask> SlowTasks()
    {
        var graces = Tasks().Where(task => task.Spec?.Container?.StopGracePeriod?.ToTimeSpan() > s_shutdownGrace)
            .ToDictionary(task => task.Id, task => task.Spec.Container.StopGracePeriod.ToTimeSpan());
        return [.. ContainerIds().Select(id => Path.Combine(root, "containers", id, "config.v2.json")).Where(StoredPath.IsFile)
            .Select(path => Read(path, container =>
            {
                var (id, pid) = (Text(container, "ID"), container.GetProperty("State").GetProperty("Pid").GetInt32());
                var config = container.GetProperty("Config");
                var taskId = config.TryGetProperty("Labels", out var labels) ? Text(labels, "com.docker.swarm.task.id") : "";
                var name = Text(container, "Name").TrimStart('/').Replace($".{taskId}", "", StringComparison.Ordinal);
                return graces.TryGetValue(taskId, out var grace) && IsAlive(id, pid)
                    ? new SlowTask(name, id, pid, Text(config, "StopSignal"), grace)
                    : null;
            })).OfType<SlowTask>()];
    }

    private List<SwarmTask> Tasks()
    {
        var path = Path.Combine(SwarmFolder, "worker", "tasks.db");
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                // Without the advisory lock that .NET's own streams take, which Docker's would refuse.
                using var file = Linux.FileNodes.OpenRead(path);
                var bytes = new byte[file.Length];
                file.ReadExactly(bytes);
                return DockerTasks.Parse(bytes);
            }
            catch (Exception e) when (e is FormatException or IOException or Linux.LinuxException)
            {
                if (attempt == 3)
                {
                    throw new MigrationException(
                        $"Docker's file {path}, which has the tasks' stop grace periods, cannot be read: {e.Message}");
                }
            }
        }
    }

    // A record can outlive its process, whose ID is then used again.
    private static bool IsAlive(string id, int pid)
    {
        try
        {
            return pid > 0 && File.ReadAllText($"/proc/{pid}/cgroup").Contains(id, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static string Text(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var found) ? found.GetString() ?? "" : "";

    private static T Read<T>(string path, Func<JsonElement, T> parse)
    {
        try
        {
            return parse(JsonElement.Parse(File.ReadAllBytes(path)));
        }
        catch (Exception e) when (e is IOException or JsonException or InvalidOperationException or KeyNotFoundException)
        {
            throw new MigrationException($"Docker's file {path} cannot be read: {e.Message}");
        }
    }
}
