using System.Text.Json.Nodes;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>One planning of <c>swarm up</c>. Its steps write Compose's meaning of files and data into the specifications.</summary>
/// <param name="invocation">The command.</param>
/// <param name="stack">The files' stack with its images pinned. Its services are changed.</param>
/// <param name="running">The stack's services as they are, by name.</param>
/// <param name="note">Tells the user something once.</param>
internal sealed class ProjectDraft(
    Invocation invocation, StackSpec stack, IReadOnlyDictionary<string, ServiceSpec> running, Action<string> note)
{
    public Invocation Invocation => invocation;

    public EngineClient Client => invocation.Context.Client;

    public StackSpec Stack => stack;

    public IReadOnlyDictionary<string, ServiceSpec> Running => running;

    public Action<string> Note => note;

    /// <summary>The volumes that the swarm has on record for this stack, by name, as the leader describes them.</summary>
    public Dictionary<string, Json> Volumes => field ??= Ask("find-volumes", new JsonObject().With("Names", NamedVolumes()))
        .Items().ToDictionary(volume => volume.Text("Name"));

    public static ContainerSpec ContainerOf(ServiceSpec service) => service.TaskTemplate!.ContainerSpec!;

    public static IList<Mount> MountsOf(ServiceSpec? service) => service?.TaskTemplate?.ContainerSpec?.Mounts ?? [];

    public static bool IsGlobal(ServiceSpec service) => service.Mode is { Global: not null } or { GlobalJob: not null };

    public static bool IsOfUp(ServiceSpec service) => KnownLabels.ProjectGroup.TextIn(service.Labels) is not null;

    /// <summary>The name or ID of the one node that a service's constraints allow; null if they name none.</summary>
    public static string? BoundNodeOf(ServiceSpec service) => (service.TaskTemplate?.Placement?.Constraints ?? [])
        .Select(constraint => constraint.Split("==", StringSplitOptions.TrimEntries))
        .FirstOrDefault(parts => parts is ["node.hostname" or "node.id", _])?[1];

    /// <summary>Whether a mount names a volume that is a folder of one node's own.</summary>
    public static bool IsNodeVolume(Mount mount) => mount is { Type: "volume", Source.Length: > 0 }
        && mount.VolumeOptions?.DriverConfig is null or { Name: null or "" or "local" }
        && (mount.VolumeOptions?.DriverConfig?.Options?.Keys ?? []).All(option => option == "size");

    public Json Ask(string part, JsonObject question) => Client.Post(StackTurn.PathOf(stack.Name, part), question);

    public bool HasVolume(string name) => Volumes.GetValueOrDefault(name)?.IsTrue("Exists") == true;

    /// <summary>Whether <c>swarm up</c> has deployed a service with this volume, or the swarm has had it otherwise.</summary>
    public bool HasKnown(string name) => Volumes.ContainsKey(name)
        || running.Values.Where(IsOfUp).SelectMany(MountsOf).Any(mount => ImageVolumes.FirstOf(mount.Source ?? "") == name);

    public StackBind? BindOf(ServiceSpec service, Mount mount) =>
        stack.Binds.FirstOrDefault(bind => mount.Type == "bind" && bind.Service == service.Name && bind.Target == mount.Target);

    /// <summary>A mount of a volume that <c>swarm up</c> makes.</summary>
    public Mount VolumeMount(string name, string target, bool? isReadOnly, VolumeOptions? options)
    {
        options ??= new();
        (options.Labels ??= new Dictionary<string, string>())[StackLabels.Namespace] = stack.Name;
        return name.Length <= ProjectVolumeNames.MaxLength
            ? new() { Type = "volume", Source = name, Target = target, ReadOnly = isReadOnly, VolumeOptions = options }
            : throw new CliException($"the volume for {target} would have a name of more than {ProjectVolumeNames.MaxLength} characters: "
                + "mount a shorter path, or a named volume");
    }

    /// <summary>Changes nothing in the swarm. Returns what must be done just before the services are sent.</summary>
    public Action Complete()
    {
        var files = new ProjectFiles(this);
        files.Mount();
        var imageVolumes = new ImageVolumes(this);
        imageVolumes.Mount();
        var groups = ServiceGroup.Of(this);
        groups.ForEach(group => group.Place());
        var uploads = new ExistingData(this).Decide(files.Places, imageVolumes.Mounted);
        return () =>
        {
            files.Upload();
            uploads.ForEach(data => DataUpload.Run(this, data, groups.First(group => group.Mounts(data.Volume)).NodeForData()));
        };
    }

    private List<string> NamedVolumes() =>
        [.. stack.Services.SelectMany(MountsOf).Where(IsNodeVolume).Select(mount => mount.Source!).Distinct()];
}
