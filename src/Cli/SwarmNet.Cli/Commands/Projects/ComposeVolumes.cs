using SwarmNet.Cli.Client;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.Projects;
using SwarmNet.Portable;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The folders of the volumes that Docker Compose has made for a project on this machine.</summary>
/// <param name="project">The project's name.</param>
/// <param name="swarm">The manager that is deployed to.</param>
/// <param name="note">Tells the user something once.</param>
internal sealed class ComposeVolumes(string project, EngineHost swarm, Action<string> note)
{
    // Where an engine that is stopped or uninstalled has left them, unless it was configured otherwise.
    private const string DefaultRoot = "/var/lib/docker";

    /// <summary>Those that answer, each with the folders of its volumes.</summary>
    private List<(LocalDocker Docker, Dictionary<string, string> Folders)> Engines => field ??=
        [.. from docker in Candidates() let folders = FoldersOf(docker) where folders is not null select (docker, folders)];

    private List<ContainerDetails> Containers => field ??= [.. Engines.SelectMany(engine => ContainersOf(engine.Docker))];

    /// <summary>A folder that is not on this machine, as with Docker Desktop, may have anything.</summary>
    public static bool MayHaveData(string folder) => FolderScan.KindOf(folder) != HostPathKind.Empty;

    /// <summary>Null if there is no such volume.</summary>
    public string? Named(string name)
    {
        if (Engines.Select(engine => engine.Folders.GetValueOrDefault(name)).FirstOrDefault(folder => folder is not null) is { } known)
        {
            return known;
        }

        var folder = $"{DefaultRoot}/volumes/{name}/_data";
        if (Engines.Count == 0 && Directory.Exists(DefaultRoot) && !Environment.IsPrivilegedProcess)
        {
            note("warning: this machine's Docker does not answer, so its volumes are not looked at: if they have the project's data, "
                + "run this as root");
        }

        return LocalFiles.Current.StatusOf(folder + "/") is null ? null : folder;
    }

    /// <summary>The anonymous volume of the first container of a service; null if it has none at that path.</summary>
    public string? Anonymous(string service, string target) => OfService(service)
        .OrderBy(container => container.Name, StringComparer.Ordinal).Take(1).SelectMany(container => container.Mounts)
        .FirstOrDefault(mount => mount.Type == "volume" && mount.Destination == target)?.Source;

    /// <summary>The host names that Docker has chosen for a service's containers.</summary>
    public IEnumerable<ReplicaIdentity> Replicas(string service) =>
        from container in OfService(service)
        let labels = container.Config.Labels
        let hostname = container.Config.Hostname
        where labels.ValueOf("com.docker.compose.oneoff") != "True" && ReplicaNames.IsShortId(hostname)
        let slot = ulong.TryParse(labels.ValueOf("com.docker.compose.container-number"), out var number) ? number : 1
        select new ReplicaIdentity { Slot = slot, Hostname = hostname };

    /// <summary>A running container of the project that can write to a folder of a host; null if there is none.</summary>
    public string? RunningWriter() => Containers.Find(container => container.State.Running
        && container.Mounts.Exists(mount => mount.Type == "bind" && mount.RW))?.Name.TrimStart('/');

    private static Dictionary<string, string>? FoldersOf(LocalDocker docker) =>
        docker.Ask(out _, "volume", "ls", "--format", "{{.Name}} {{.Mountpoint}}")
            ?.Split('\n').Select(line => line.Split(' ', 2)).Where(parts => parts.Length == 2).DistinctBy(parts => parts[0])
            .ToDictionary(parts => parts[0], parts => parts[1]);

    /// <summary>
    /// The user's Docker. If that is the swarm, as after <c>context use</c>, Compose has run in one of this machine's other contexts.
    /// </summary>
    private IEnumerable<LocalDocker> Candidates()
    {
        var current = new LocalDocker();
        var endpoint = current.Ask(out _, "context", "inspect", "--format", "{{.Endpoints.docker.Host}}");
        if (endpoint is null || !IsSwarm(endpoint))
        {
            return [current];
        }

        var contexts = At(host: null).Ask(out _, "context", "ls", "--format", "{{.DockerEndpoint}}")?.Split('\n') ?? [];
        return contexts.Append(endpoint).Distinct().Where(one => one.Split("://")[0] is "unix" or "npipe")
            .OrderBy(IsSwarm).Select(At);

        bool IsSwarm(string host) => EngineHost.TryParse(host, swarm.Tls, out var parsed, out _) && parsed.ToString() == swarm.ToString();

        static LocalDocker At(string? host) =>
            new() { Variables = { ["DOCKER_HOST"] = host, ["DOCKER_CONTEXT"] = null, ["DOCKER_TLS_VERIFY"] = null } };
    }

    private IEnumerable<ContainerDetails> OfService(string service) => Containers
        .Where(container =>
            Grammar.ProjectNames.OfService(project, container.Config.Labels.ValueOf("com.docker.compose.service")) == service);

    private List<ContainerDetails> ContainersOf(LocalDocker docker) =>
        docker.Ask(out _, "ps", "--all", "--quiet", "--filter", $"label=com.docker.compose.project={project}") is { Length: > 0 } ids
        && docker.Ask(out _, ["container", "inspect", .. ids.Split('\n')]) is { } details
            ? Json.Parse(details).ReadAll<ContainerDetails>().FindAll(container => !container.Config.Labels.Has("com.docker.swarm.task.id"))
            : [];
}
