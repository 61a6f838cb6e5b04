using SwarmNet.Cli.Specs;
using SwarmNet.Features.Projects;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The folders of the volumes that Docker Compose has made for a project on this machine.</summary>
internal sealed class ComposeVolumes(string project, Action<string> note)
{
    // Where an engine that is stopped or uninstalled has left them, unless it was configured otherwise.
    private const string DefaultRoot = "/var/lib/docker";

    private readonly LocalDocker _docker = new();

    private readonly Lazy<Dictionary<string, string>?> _folders = new(() =>
        new LocalDocker().Ask(out _, "volume", "ls", "--format", "{{.Name}} {{.Mountpoint}}")
            ?.Split('\n').Select(line => line.Split(' ', 2)).Where(parts => parts.Length == 2).DistinctBy(parts => parts[0])
            .ToDictionary(parts => parts[0], parts => parts[1]));

    /// <summary>Null if Docker does not answer.</summary>
    private Dictionary<string, string>? Folders => _folders.Value;

    private List<Json> Containers => field ??=
        Folders is not null
        && _docker.Ask(out _, "ps", "--all", "--quiet", "--filter", $"label=com.docker.compose.project={project}") is { Length: > 0 } ids
        && _docker.Ask(out _, ["container", "inspect", .. ids.Split('\n')]) is { } details
            ? Json.Parse(details).Items()
            : [];

    /// <summary>A folder that is not on this machine, as with Docker Desktop, may have anything.</summary>
    public static bool MayHaveData(string folder) => FolderScan.KindOf(folder) != HostPathKind.Empty;

    /// <summary>Null if there is no such volume.</summary>
    public string? Named(string name)
    {
        if (Folders?.GetValueOrDefault(name) is { } known)
        {
            return known;
        }

        var folder = $"{DefaultRoot}/volumes/{name}/_data";
        if (Folders is null && Directory.Exists(DefaultRoot) && !Environment.IsPrivilegedProcess)
        {
            note("warning: this machine's Docker does not answer, so its volumes are not looked at: if they have the project's data, "
                + "run this as root");
        }

        return Directory.Exists(folder) ? folder : null;
    }

    /// <summary>The anonymous volume of the first container of a service; null if it has none at that path.</summary>
    public string? Anonymous(string service, string target) => Containers
        .Where(container => $"{project}_{container.Text("Config", "Labels", "com.docker.compose.service").Replace('.', '-')}" == service)
        .OrderBy(container => container.Text("Name"), StringComparer.Ordinal).Take(1).SelectMany(container => container.Items("Mounts"))
        .FirstOrDefault(mount => mount.Text("Type") == "volume" && mount.Text("Destination") == target)?.Text("Source");
}
