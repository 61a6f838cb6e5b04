using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Features.OneOffs;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using ApiSpec = Docker.DotNet.Models.ServiceSpec;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A project's stack as the API describes it at one moment.</summary>
internal sealed class ProjectSwarm : IProjectSwarm
{
    private readonly EngineClient _client;

    /// <param name="client">A manager.</param>
    /// <param name="stack">The stack.</param>
    /// <param name="wantedVolumes">The named volumes that the new version mounts.</param>
    public ProjectSwarm(EngineClient client, string stack, IEnumerable<string> wantedVolumes)
    {
        (_client, Stack) = (client, stack);
        var found = Ask("find-project", []);
        Basis = found.Number("Basis");
        Specs = client.ServicesIn(stack).Where(service => !SpecParts.IsOneOff(service.Spec))
            .ToDictionary(service => service.Name, service => service.Spec!);
        Running = Specs.Keys.ToHashSet();
        Record = found.Text("Project") is { Length: > 0 } text
            ? ProjectRecord.Parser.ParseFrom(Convert.FromBase64String(text)) : FromSpecs();
        var names = VolumesOf(Record).Concat(wantedVolumes).Select(ImageVolumes.FirstOf).Distinct().ToList();
        Homes = Ask("find-volumes", new JsonObject().With("Names", names)).Items().ToDictionary(volume => volume.Text("Name"));
        Volumes = Homes.ToDictionary(volume => volume.Key, volume => volume.Value.IsTrue("Exists"));
    }

    public string Stack { get; }

    public long Basis { get; }

    public ProjectRecord Record { get; }

    public IReadOnlySet<string> Running { get; }

    public IReadOnlyDictionary<string, bool> Volumes { get; }

    /// <summary>The stack's services as they are, by name.</summary>
    public Dictionary<string, ApiSpec> Specs { get; }

    /// <summary>The leader's description of each of <see cref="Volumes"/>.</summary>
    public Dictionary<string, Json> Homes { get; }

    public static IEnumerable<string> VolumesOf(ProjectRecord project) => project.Services.SelectMany(service => service.Mounts)
        .Where(mount => mount.Kind == ServiceStorage.Types.Mount.Types.Kind.Volume).Select(mount => mount.Source);

    public Json Ask(string part, JsonObject question) => _client.Post(StackTurn.PathOf(Stack, part), question);

    public Json Compare(string volume, FileManifest? manifest)
    {
        try
        {
            return Ask($"volumes/{volume}/compare", new() { ["Manifest"] = Convert.ToBase64String(manifest?.ToByteArray() ?? []) });
        }
        catch (EngineException error) when (error.Status is 404 or > 500
            || (error.Status is 400 or 409 && ProjectVolumeNames.PathOf(Stack, volume) is null))
        {
            // The node does not answer, or the leader describes no such named volume for this project.
            return Json.Absent;
        }
    }

    public FileManifest? ManifestOf(FileSet files)
    {
        try
        {
            var route = StackTurn.PathOf(Stack, $"files/{Query.Escape(files.Digest)}/manifest?size={files.SizeBytes}");
            return FileManifests.Parse(Convert.FromBase64String(_client.Get(route).Text("Manifest")));
        }
        catch (EngineException error) when (error.Status == 501 || (error.Status == 404 && !Has(files)))
        {
            return null;
        }
    }

    public bool Has(FileSet files) => _client.Get($"/swarmnet/images/{files.Id}/copies").Items("NodeIDs").Count > 0;

    /// <summary>Whether a running service has the files, so that the swarm keeps them.</summary>
    public bool IsInUse(FileSet files) => Specs.Values
        .Any(service => FileSetLabel.Parse(Stack, service.TaskTemplate?.ContainerSpec?.Labels)?.ContainsValue(files) == true);

    private ProjectRecord FromSpecs() => new()
    {
        Paths = { ServiceStorages.WritablePathsOf(Stack, Specs.Values.Select(StoredSpecs.Of)) },
        Services = { Specs.Values.Select(spec => ServiceStorages.Of(StoredSpecs.Of(spec), isJob: spec.Mode?.ReplicatedJob is not null)) },
    };
}
