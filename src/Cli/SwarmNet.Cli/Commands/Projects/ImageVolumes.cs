using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Compose hands a container's anonymous volumes, and those of its image, on to its successor. Here each gets a name for each replica,
/// so that it is kept and moved like any other volume.
/// </summary>
internal sealed class ImageVolumes(ProjectDraft draft, ProjectModel model)
{
    private readonly Dictionary<string, List<string>> _declared = [];
    private readonly VolumeLenders _lenders = new(draft.Stack, model, draft.Running);

    /// <summary>Those that are to keep their data, each with the volume of the first replica.</summary>
    public List<(ServiceSpec Service, string Target, string Volume)> Mounted { get; } = [];

    /// <summary>The first replica's name of a mount's volume.</summary>
    public static string FirstOf(string source) => ProjectVolumeNames.OfSlot(source, "1");

    public void Mount()
    {
        foreach (var service in draft.Stack.Services)
        {
            _lenders.LendTo(service);

            // A job has no container that the next run would replace.
            if (service.Mode is not { ReplicatedJob: null, GlobalJob: null })
            {
                continue;
            }

            var container = SpecParts.ContainerOf(service);
            var mounts = container.Mounts ?? [];
            var taken = mounts.Select(mount => Clean(mount.Target!)).Concat(FileSetLabel.Parse("", container.Labels)!.Keys);
            var added = DeclaredBy(service).Select(Clean).Except(taken).Order(StringComparer.Ordinal)
                .Select(target => new Mount { Type = "volume", Target = target });
            MarkDeclared(mounts);
            List<Mount> all =
                [.. mounts.Concat(added).Select(mount => mount is { Type: "volume", Source: null } ? Named(service, mount) : mount)];
            container.Mounts = all.Count > 0 ? all : null;
        }

        var anonymous = new AnonymousVolumes(draft);
        anonymous.Plan(Mounted);
        Mounted.RemoveAll(one => anonymous.AreRenewed(one.Service));
    }

    /// <summary>Their names do not tell them from an image's volumes, which are no data at these paths.</summary>
    private static void MarkDeclared(IEnumerable<Mount> mounts)
    {
        foreach (var mount in mounts.Where(mount => mount is { Type: "volume", Source: null } && MountRules.IsScratchPath(mount.Target!)))
        {
            ((mount.VolumeOptions ??= new()).Labels ??= new Dictionary<string, string>())[MountRules.DeclaredLabel] = "";
        }
    }

    private static string Clean(string target) => UnixPath.Clean(target);

    private Mount Named(ServiceSpec service, Mount mount)
    {
        var name = NameOf(service, mount.Target!);
        Mounted.Add((service, Clean(mount.Target!), FirstOf(name)));
        return ProjectDraft.VolumeMount(draft.Stack, name, mount.Target!, mount.ReadOnly, mount.VolumeOptions);
    }

    private string NameOf(ServiceSpec service, string target)
    {
        var name = ProjectVolumeNames.OfTarget(draft.Stack.Name, service.Name![(draft.Stack.Name.Length + 1)..], Clean(target))
            + (SpecParts.IsGlobal(service) ? "" : ProjectVolumeNames.Slot);

        // Services are kept together by a volume that they spell alike.
        return _lenders.Contains(service) ? FirstOf(name) : name;
    }

    private List<string> DeclaredBy(ServiceSpec service)
    {
        var image = SpecParts.ContainerOf(service).Image!;
        var running = draft.Running.GetValueOrDefault(service.Name!);
        if (draft.IsBeforeBuild)
        {
            return MountedBefore();
        }

        try
        {
            return _declared.GetValueOrDefault(image) ?? (_declared[image] = ImageDeclarations.Volumes(draft).Of(service));
        }
        catch (EngineException error)
        {
            // Without the image, a service that keeps it keeps the volumes that it has.
            if (running is not null && SpecParts.IsOfUp(running) && running.TaskTemplate?.ContainerSpec?.Image == image)
            {
                return MountedBefore();
            }

            throw new CliException(
                $"the image {image} of {service.Name} is on no node, and cannot be read from its registry: {error.Message}\n"
                + "Nothing was deployed. Check its name, run `swarm login`, or load it on the manager.");
        }

        List<string> MountedBefore() => [.. draft.Plan.Swarm.Record.Services.SelectMany(one => one.Mounts)
            .Where(one => one.Target != "" && FirstOf(one.Source) == FirstOf(NameOf(service, one.Target))).Select(one => one.Target)];
    }
}
