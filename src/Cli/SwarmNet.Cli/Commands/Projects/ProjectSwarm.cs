using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.ImageRelay;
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
        var found = client.Call(ProjectCalls.Find, stack);
        Basis = (long)found.Basis;
        Specs = client.ServicesIn(stack).Where(service => !SpecParts.IsOneOff(service.Spec))
            .ToDictionary(service => service.Name, service => service.Spec!);
        Running = Specs.Keys.ToHashSet();
        Record = found.Project.Length > 0 ? ProjectRecord.Parser.ParseFrom(found.Project) : FromSpecs();
        var names = VolumesOf(Record).Concat(wantedVolumes).Select(ImageVolumes.FirstOf).Distinct().ToList();
        Homes = client.Call(ProjectCalls.FindVolumes, stack, new() { Names = names }).ToDictionary(volume => volume.Name);
        Volumes = Homes.ToDictionary(volume => volume.Key, volume => volume.Value.Exists);
    }

    public string Stack { get; }

    public long Basis { get; }

    public ProjectRecord Record { get; }

    public IReadOnlySet<string> Running { get; }

    public IReadOnlyDictionary<string, bool> Volumes { get; }

    /// <summary>The stack's services as they are, by name.</summary>
    public Dictionary<string, ApiSpec> Specs { get; }

    /// <summary>The leader's description of each of <see cref="Volumes"/>.</summary>
    public Dictionary<string, FoundVolume> Homes { get; }

    public static IEnumerable<string> VolumesOf(ProjectRecord project) => project.Services.SelectMany(service => service.Mounts)
        .Where(mount => mount.Kind == ServiceStorage.Types.Mount.Types.Kind.Volume).Select(mount => mount.Source);

    public List<FoundNode> FindNodes(NodesQuestion question) => _client.Call(ProjectCalls.FindNodes, Stack, question);

    public VolumeComparison? Compare(string volume, FileManifest? manifest)
    {
        try
        {
            return _client.Call(ProjectCalls.Compare, new(Stack, volume), new() { Manifest = manifest?.ToByteArray() ?? [] });
        }
        catch (EngineException error) when (error.Status is 404 or > 500
            || (error.Status is 400 or 409 && ProjectVolumeNames.PathOf(Stack, volume) is null))
        {
            // The node does not answer, or the leader describes no such named volume for this project.
            return null;
        }
    }

    public FileManifest? ManifestOf(FileSet files)
    {
        try
        {
            return FileManifests.Parse(_client.Call(ProjectCalls.ReadManifest, new(Stack, files.Digest, $"{files.SizeBytes}")).Manifest);
        }
        catch (EngineException error) when (error.Status == 501 || (error.Status == 404 && !Has(files)))
        {
            return null;
        }
    }

    public bool Has(FileSet files) => _client.Call(ImageRelayCalls.Copies, files.Id).NodeIDs.Count > 0;

    /// <summary>Whether a running service has the files, so that the swarm keeps them.</summary>
    public bool IsInUse(FileSet files) => Specs.Values
        .Any(service => FileSetLabel.Parse(Stack, service.TaskTemplate?.ContainerSpec?.Labels)?.ContainsValue(files) == true);

    private ProjectRecord FromSpecs() => new()
    {
        Paths = { ServiceStorages.WritablePathsOf(Stack, Specs.Values.Select(StoredSpecs.Of)) },
        Services = { Specs.Values.Select(spec => ServiceStorages.Of(StoredSpecs.Of(spec), isJob: spec.Mode?.ReplicatedJob is not null)) },
    };
}
