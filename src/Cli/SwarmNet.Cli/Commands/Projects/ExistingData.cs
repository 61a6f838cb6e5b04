using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>Data that the swarm would start a volume without.</summary>
/// <param name="Volume">The volume, which does not exist yet.</param>
/// <param name="Description">What was found, and why it counts as data.</param>
/// <param name="Source">The file or folder of this machine that an upload sends; null if it is elsewhere.</param>
internal sealed record FoundData(string Volume, string Description, string? Source)
{
    /// <summary>The writable path that <see cref="Source"/> is; null for a volume of Docker.</summary>
    public Place? Place { get; init; }

    /// <summary>The paths that no container may use during an upload.</summary>
    public List<string> Watched { get; init; } = Source is null ? [] : [Source];

    /// <summary>A running service of the swarm that writes to it.</summary>
    public string? Writer { get; init; }
}

/// <summary>
/// Finds the data that a project has before its first deployment. It may be the production database or a developer's own, so only the
/// user can say what becomes of it. Once the swarm has a volume, nothing on this machine changes that.
/// </summary>
internal sealed class ExistingData(ProjectDraft draft)
{
    public const string Flag = "existing-data";
    public const string Upload = "upload";
    public const string Empty = "empty";

    private const int PathsShown = 5;

    private readonly ComposeVolumes _compose = new(draft.Stack.Name, draft.Invocation.Context.EngineChoice.Find(), draft.Note);

    public ComposeVolumes Compose => _compose;

    /// <summary>Returns what is to be uploaded, or throws if the user has to choose first.</summary>
    public List<FoundData> Decide(List<Place> places, List<(ServiceSpec Service, string Target, string Volume)> anonymous)
    {
        var named = draft.Stack.Services.Where(service => !SpecParts.IsGlobal(service)).SelectMany(SpecParts.MountsOf)
            .Where(mount => SpecParts.IsNodeVolume(mount) && !mount.Source!.Contains("{{", StringComparison.Ordinal))
            .Where(mount => !places.Exists(place => place.Volume == mount.Source)).DistinctBy(mount => mount.Source).ToList();
        named.ForEach(mount => CheckExisting(mount.Source!));
        List<FoundData?> candidates =
        [
            .. places.Where(place => IsOpen(place.Volume)).Select(Of),
            .. named.Where(mount => IsOpen(mount.Source!)).Select(Of),
            .. anonymous.Where(one => !SpecParts.IsGlobal(one.Service) && IsOpen(one.Volume))
                .Select(one => Of(one.Service, one.Target, one.Volume)),
        ];
        return Choose([.. candidates.OfType<FoundData>()]);
    }

    /// <summary>The question is asked once. A volume that was released afterwards starts empty, unless an upload is asked for.</summary>
    public static bool IsOpen(ProjectPlan plan, string volume)
    {
        var wasAsked = plan.Swarm.Volumes.ContainsKey(volume) || plan.Running.Where(service => service.IsOfUp)
            .SelectMany(service => service.Mounts).Any(mount => ImageVolumes.FirstOf(mount.Source) == volume);
        return !plan.Swarm.Volumes.GetValueOrDefault(plan.SourceOf(volume)) && (!wasAsked || plan.Choices.ExistingData == Upload);
    }

    /// <summary>After <c>swarm restore</c> on new hosts, the swarm knows the volumes and has none of their data.</summary>
    public static void CheckLost(ProjectDraft draft)
    {
        var lost = draft.Plan.Swarm.Record.Services.IntersectBy(draft.Stack.Services.Select(service => service.Name), one => one.Name)
            .SelectMany(service => service.Mounts)
            .Select(mount => draft.Volumes.GetValueOrDefault(ImageVolumes.FirstOf(mount.Source)))
            .OfType<FoundVolume>().Where(volume => volume.IsLost).Distinct().ToList();
        if (lost.Count == 0)
        {
            return;
        }

        var lines = lost.Select(volume => $"\n  {volume.Name}, expected on {volume.Nodes[0]}");
        var text = $"no node has reported these volumes, so their tasks cannot start:{string.Concat(lines)}\n"
            + "Bring those hosts back, or the project's backup with `swarm stack restore --replace FILE`. "
            + "`swarm why SERVICE` names standby copies, and `swarm volume release VOLUME NODE` gives the data up.";

        // As with a node that is down, the other services can still be updated after a node's removal.
        var nodes = draft.Client.GetAll<EngineNode>("/nodes").ConvertAll(node => node.ID);
        if (lost.SelectMany(volume => volume.NodeIDs).Any(nodes.Contains))
        {
            throw new CliException($"{text}\nNothing was deployed.");
        }

        draft.Note($"warning: {text}");
    }

    private string PathsOf(Place place)
    {
        var data = place.Content!.Data;
        var shown = draft.Plan.Choices.ListsAll ? data.Count : PathsShown;
        var paths = data.Take(shown).Select(one => $"{FileManifests.Join(place.Path, one.Key)} ({DataSearch.Describe(one.Value)})");
        return string.Join(", ", paths) + (data.Count > shown ? $" and {data.Count - shown} more, which --dry-run lists" : "");
    }

    private bool IsOpen(string volume) => IsOpen(draft.Plan, volume);

    private List<FoundData> Choose(List<FoundData> found)
    {
        var choice = draft.Plan.Choices.ExistingData;
        if (found.Count > 0 && choice == "")
        {
            throw new CliException(
                $"this project has data that the swarm lacks:{string.Concat(found.Select(one => $"\n  {one.Description}"))}\n"
                + $"Nothing was deployed. Stop what uses the data and pass --{Flag} {Upload}, or start without it by --{Flag} {Empty}.\n"
                + "Data is taken only once. If a path is configuration, mount it with :ro or pass "
                + $"--{ProjectChoices.SendFlag} PATH, and each deployment sends it.");
        }

        foreach (var data in found)
        {
            if (choice == Upload)
            {
                DataUpload.Check(draft, data);
            }

            draft.Note(choice == Upload ? $"Taking over {data.Description}" : $"Starting without {data.Description}");
        }

        return choice == Upload ? found : [];
    }

    /// <summary>Under <c>stack deploy</c>, each node may have got its own volume of one name.</summary>
    private void CheckExisting(string name)
    {
        var volume = draft.Volumes.GetValueOrDefault(name) ?? new();
        var nodes = volume.Nodes;
        if (nodes.Count > 1)
        {
            throw new CliException($"{string.Join(" and ", nodes)} each have a volume {name}, and the project's services share one: "
                + $"give up all but one with `swarm volume release {name} NODE`");
        }

        if (volume.Container is { Length: > 0 } container)
        {
            throw new CliException($"the container {container} on {nodes[0]} writes to volume {name}: stop it first");
        }
    }

    /// <summary>The service as another command has deployed it.</summary>
    private ServiceSpec? Predecessor(ServiceSpec service) =>
        draft.Running.GetValueOrDefault(service.Name!) is { } running && !SpecParts.IsOfUp(running) ? running : null;

    private FoundData? Of(Place place)
    {
        var watched = place.Content!.Data.Keys.Select(path => LocalPath.Join(place.Root, path)).ToList();
        var hostFolders =
            from service in draft.Stack.Services
            from mount in SpecParts.MountsOf(service)
            from before in SpecParts.MountsOf(Predecessor(service))
            where mount.Source == place.Volume
                && before is { Type: "bind", ReadOnly: not true } && before.Target!.TrimEnd('/') == mount.Target
            select (Service: service.Name!, before.Source);
        if (hostFolders.FirstOrDefault() is ({ } writer, var folder))
        {
            var source = FolderScan.KindOf(place.Root) == HostPathKind.Filled ? place.Root : null;
            var description = $"{place.Path} ({writer} has written to {folder} on its nodes, and an upload sends this machine's)";
            return new(place.Volume, description, source) { Place = place, Writer = writer };
        }

        return watched.Count == 0 ? null : new(place.Volume, PathsOf(place), place.Root)
        {
            Place = place,
            Watched = watched,
        };
    }

    private FoundData? Of(Mount mount)
    {
        var (name, folder) = (mount.Source!, _compose.Named(mount.Source!));
        var isExternal = mount.VolumeOptions?.Labels?.ContainsKey(StackLabels.Namespace) != true;
        if (folder is null && isExternal
            && !draft.Client.Call(VolumeCalls.List).Items.Exists(volume => volume.Name == name))
        {
            throw new CliException($"no node has the external volume {name}: create it with `swarm volume create {name}`, or import it");
        }

        return folder is null || !ComposeVolumes.MayHaveData(folder)
            ? null : new(name, $"the volume {name} of this machine's Docker", folder);
    }

    private FoundData? Of(ServiceSpec service, string target, string volume)
    {
        if (Predecessor(service) is { } before && !SpecParts.MountsOf(before).Any(one => one.Target == target && one.Source is not null))
        {
            return new(volume, $"the anonymous volume of {service.Name} at {target}, which its next task does not get", null);
        }

        var folder = _compose.Anonymous(service.Name!, target);
        return folder is null || !ComposeVolumes.MayHaveData(folder) ? null
            : new(volume, $"the volume of {service.Name} at {target} in this machine's Docker", folder);
    }
}
