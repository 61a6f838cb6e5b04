using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Replaces the bind mounts of a project's paths. What no task can write to becomes a file set, and the rest becomes places. A mount
/// that has a place below it also gets that place's volume, so every service sees the same files there.
/// </summary>
internal sealed class ProjectFiles(ProjectPlan plan, StackSpec stack, ICheckout checkout)
{
    private readonly List<ProjectMount> _mounts =
    [
        .. from service in stack.Services
           from mount in SpecParts.MountsOf(service)
           let bind = ProjectDraft.BindOf(stack, service, mount)
           where bind?.IsOfProject == true
           select new ProjectMount(service, mount, bind, ProjectPath.Of(stack.Folder, mount.Source!, bind.Position.ToString())),
    ];

    // For each service, the path behind each key of its label.
    private readonly Dictionary<ServiceSpec, Dictionary<string, string>> _labels = [];

    public List<Place> Places { get; } = [];

    /// <summary>The volumes of paths that have become read-only, and that have nothing which the checkout lacks.</summary>
    public HashSet<string> Unneeded { get; } = [];

    private string Folder => stack.Folder;

    /// <summary>The mounted paths, with those of unselected services that overlap them. Any selection then gets the same places.</summary>
    private List<(string Path, bool IsWritable)> Uses => field ??= FindUses();

    /// <summary>Gives the services their mounts. Their labels name no real files until <see cref="PlanVersions"/>.</summary>
    public void Mount()
    {
        Stacks.StackFiles.RefuseDrives(stack.Services.SelectMany(SpecParts.MountsOf).Except(_mounts.Select(mount => mount.Mount)));
        _mounts.ForEach(CheckSource);
        FindPlaces(Uses);
        CheckChoices();
        NoteNewPlaces();
        foreach (var mounts in _mounts.GroupBy(mount => mount.Service))
        {
            var label = _labels[mounts.Key] = [];
            mounts.ToList().ForEach(mount => Replace(mount, label));
            if (label.Count > FileSetLabel.MaxEntries)
            {
                throw new CliException($"{mounts.Key.Name} mounts {label.Count} paths of the project, and a service may have "
                    + $"{FileSetLabel.MaxEntries}: mount a folder above them");
            }
        }

        WriteLabels(_ => FileSet.Of(stack.Name, new Protocol.FileManifest()));
    }

    public void PlanVersions(Predecessors predecessors)
    {
        foreach (var place in Places)
        {
            var inner = Uses.Select(mount => Below(mount.Path, place.Path)).OfType<string>().ToList();
            plan.Versions.Add(place.Plan(PredecessorOf(place.Path), inner, [.. PlacesBelow(place.Path).Select(one => one.Below)]));
        }

        foreach (var mount in _mounts.Where(mount => PlaceOf(mount.Path) is null).DistinctBy(mount => mount.Path))
        {
            var (path, below) = (Open(mount.Path), PlacesBelow(mount.Path).ToDictionary(one => one.Below, one => one.Place.IsFile));
            var version = new ReadOnlyFiles(path, PredecessorOf(mount.Path), below).Plan();
            plan.Versions.Add(version);
            if (!Path.Exists(path.Root)
                && version.Manifest?.Entries.All(entry => entry.Kind == Protocol.FileEntry.Types.Kind.Folder) == true)
            {
                plan.Notes.Sentences.Add(
                    $"{mount.Bind.Position}: warning: {mount.Path} does not exist, so the service gets an empty folder");
            }
        }

        WriteLabels(path => FileSet.Of(stack.Name, plan.Versions.First(version => version.Record.Path == path).Record));

        DeployedFiles? PredecessorOf(string path) => predecessors.Of(
            path, _mounts.Where(mount => mount.Path == path).Select(mount => (mount.Service.Name!, mount.Mount.Target!.TrimEnd('/'))));
    }

    public MountedPath Open(string path) => new(plan, checkout, Folder, path);

    private string? Below(string path, string other) => ProjectPath.Below(Folder, path, other);

    private bool Overlap(string path, string other) => (Below(path, other) ?? Below(other, path)) is not null;

    private List<(string Path, bool IsWritable)> FindUses()
    {
        var uses = _mounts.ConvertAll(mount => (mount.Path, mount.IsWritable));
        var others = stack.UnselectedPaths.Select(other => (Path: ProjectPath.Of(Folder, other.Key, other.Key), IsWritable: other.Value));
        for (var i = 0; i < uses.Count; i++)
        {
            // What another service only reads matters to no place but the one that has it.
            var (path, leadsFurther) = (uses[i].Path, i < _mounts.Count || uses[i].IsWritable);
            uses.AddRange([.. others.Except(uses)
                .Where(other => leadsFurther && (other.IsWritable ? Overlap(other.Path, path) : Below(other.Path, path) is not null))]);
        }

        return uses;
    }

    private void WriteLabels(Func<string, FileSet> filesOf)
    {
        foreach (var (service, paths) in _labels)
        {
            var sets = paths.ToDictionary(entry => entry.Key, entry => filesOf(entry.Value));
            SpecParts.ContainerOf(service).Labels![KnownLabels.ProjectFiles.Name] = FileSetLabel.Write(sets);
        }
    }

    /// <summary>Under Compose, a person can open such a folder to fetch what a service has written, or to hand it a file.</summary>
    private void NoteNewPlaces()
    {
        var added = Places.Where(place => !plan.Swarm.Volumes.ContainsKey(place.Volume) && !plan.IsMounted(place.Volume))
            .SelectMany(place => _mounts.Where(mount => mount.IsWritable && mount.Path == place.Path).Take(1))
            .Select(mount => $"{mount.Path} ({mount.Service.Name![(stack.Name.Length + 1)..]}:{mount.Mount.Target})").ToList();
        if (added.Count > 0)
        {
            plan.Notes.Sentences.Add("These paths become volumes, so tasks do not write to your folder (swarm project cp reaches them):"
                + plan.Notes.List(added));
        }
    }

    private void CheckChoices()
    {
        const string Remedy = "name a path as the output does, relative to the project's folder";
        if (plan.Choices.Send.FirstOrDefault(path => PlaceOf(path) is null) is { } outside)
        {
            throw new CliException($"--{ProjectChoices.SendFlag}: {outside} is in no writable path: {Remedy}");
        }

        if (plan.Choices.RemoveAbsent.FirstOrDefault(path => IsUnmounted(path) && !WasMounted(path)) is { } unmounted)
        {
            throw new CliException($"--{ProjectChoices.RemoveFlag}: no service mounts {unmounted}: {Remedy}");
        }

        plan.Notes.Sentences.AddRange(plan.Choices.Mirrors.Where(path => !plan.Choices.IsPartial && IsUnmounted(path))
            .Select(path => $"warning: {ProjectChoices.MirrorKey} has {path}, which no service mounts"));
        plan.Notes.Sentences.AddRange(plan.Choices.Mirrors.Where(path => path.AsSpan().ContainsAny('*', '?'))
            .Select(path => $"warning: {ProjectChoices.MirrorKey} takes no patterns such as {path}: name the folder itself"));

        bool WasMounted(string path) => plan.Swarm.Record.Paths.Any(earlier => !earlier.IsWritable && Overlap(path, earlier.Path));

        bool IsUnmounted(string path) => PlaceOf(path) is null && !_mounts.Exists(mount => Overlap(path, mount.Path));
    }

    private void CheckSource(ProjectMount mount)
    {
        var kind = FolderScan.KindOf(ProjectPath.Locate(Folder, mount.Path));
        var obstacle = kind switch
        {
            HostPathKind.Special => "is a socket, pipe or device, which exists only on this machine: connect over the network instead",
            HostPathKind.Missing when !mount.Bind.CreatesSource => "does not exist: create it",
            _ when mount.Mount.BindOptions is { Propagation: not (null or "private" or "rprivate") } =>
                "cannot pass mounts on, because nodes get a copy: use an absolute path of a host",
            _ when mount.IsWritable && SpecParts.IsGlobal(mount.Service) =>
                "is writable, so it is on one node, but the service is global: add :ro, or remove deploy.mode",
            _ => null,
        };
        if (obstacle is not null)
        {
            throw new CliException($"{mount.Bind.Position}: {mount.Path} {obstacle}");
        }
    }

    /// <summary>
    /// A volume stays a place for as long as a mount overlaps it, so that a change of the mounts never hides its data. Each writable
    /// path outside those is a new place, the topmost first.
    /// </summary>
    private void FindPlaces(List<(string Path, bool IsWritable)> mounts)
    {
        var mounted = plan.Running.SelectMany(service => service.Mounts).Select(mount => mount.Source);
        var existing = plan.Swarm.Volumes.Where(volume => volume.Value).Select(volume => volume.Key);
        foreach (var volume in existing.Union(mounted).Order(StringComparer.Ordinal))
        {
            if (ProjectVolumeNames.PathOf(stack.Name, volume) is not { } path)
            {
                continue;
            }

            var users = mounts.FindAll(mount => Overlap(mount.Path, path));
            if (users.Exists(mount => mount.IsWritable) || (users.Count > 0 && StaysReadOnlyVolume(Open(path), volume)))
            {
                Places.Add(new(Open(path)));
            }
        }

        foreach (var mount in mounts.Where(mount => mount.IsWritable).OrderBy(mount => LocalPath.Full(mount.Path, Folder).Length))
        {
            if (PlaceOf(mount.Path) is null)
            {
                Places.Add(new(Open(mount.Path)));
            }
        }
    }

    private bool StaysReadOnlyVolume(MountedPath path, string volume)
    {
        var earlier = plan.Swarm.Record;
        var wasMounted = earlier.Services.SelectMany(service => service.Mounts).Any(mount => mount.Source == volume);
        var wasLeft = earlier.Paths.Any(one => !one.IsWritable && Overlap(one.Path, path.Name)) && !wasMounted;
        if (wasLeft || plan.Choices.OldData == ProjectChoices.Leave)
        {
            return false;
        }

        if (!new LeftData(plan, [], new CheckoutFiles(Folder, checkout)).HasOnlyCopy(volume, "", path.Name))
        {
            Unneeded.Add(volume);
            return false;
        }

        plan.Notes.Sentences.Add($"Keeping {path.Name} in volume {volume}, which has uploaded or written files "
            + $"(--{ProjectChoices.OldDataFlag} {ProjectChoices.Leave} mounts the project's files instead)");
        return true;
    }

    /// <summary>The innermost place that has the path.</summary>
    private Place? PlaceOf(string path) =>
        Places.Where(place => Below(path, place.Path) is not null).MinBy(place => Below(path, place.Path)!.Length);

    private IEnumerable<(Place Place, string Below)> PlacesBelow(string path) =>
        from place in Places
        let rest = Below(place.Path, path)
        where rest is { Length: > 0 }
        orderby rest.Length
        select (place, rest);

    private void Replace(ProjectMount mount, Dictionary<string, string> label)
    {
        var mounts = SpecParts.MountsOf(mount.Service);
        mounts.Remove(mount.Mount);
        var target = mount.Mount.Target!.TrimEnd('/');
        if (PlaceOf(mount.Path) is { } own)
        {
            Add(own, target, Below(mount.Path, own.Path)!);
        }
        else
        {
            label[target] = mount.Path;
        }

        foreach (var (place, rest) in PlacesBelow(mount.Path))
        {
            // What the service itself mounts there, or above it, hides the place under Compose too.
            var others = mounts.Select(other => other.Target!.TrimEnd('/')).Concat(label.Keys)
                .Where(other => other.Length > target.Length && !mounts.Any(one => one.Target == other && IsOverlay(one)));
            if (!others.Any(other => FileManifests.IsWithin($"{target}/{rest}", other)))
            {
                Add(place, $"{target}/{rest}", "");
            }
        }

        bool IsOverlay(Mount one) =>
            PlacesBelow(mount.Path).Any(below => below.Place.Volume == one.Source && one.Target == $"{target}/{below.Below}");

        void Add(Place place, string path, string rest)
        {
            if (SpecParts.IsGlobal(mount.Service))
            {
                throw new CliException(
                    $"{mount.Bind.Position}: {place.Path} is written to, so it is on one node, but the service is global: "
                    + "mount a path that no service writes to, or remove deploy.mode");
            }

            var options = new VolumeOptions { NoCopy = true, Subpath = FileManifests.Join(PlaceNames.Content, rest) };
            mounts.Add(ProjectDraft.VolumeMount(stack, place.Volume, path, mount.Mount.ReadOnly, options));
            label[place.Volume] = place.Path;
        }
    }

    /// <summary>A bind mount whose source is <paramref name="Path"/> of the project.</summary>
    private sealed record ProjectMount(ServiceSpec Service, Mount Mount, StackBind Bind, string Path)
    {
        public bool IsWritable => Mount.ReadOnly != true;
    }
}
