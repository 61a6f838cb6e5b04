using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Formatting;
using SwarmNet.Compose;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;
using FileManifest = SwarmNet.Protocol.FileManifest;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Replaces the bind mounts of a project's paths. What no task can write to becomes a file set, and the rest becomes places. A mount
/// that has a place below it also gets that place's volume, so every service sees the same files there.
/// </summary>
internal sealed class ProjectFiles(ProjectDraft draft)
{
    private readonly Dictionary<string, (FileSet Files, FileManifest Manifest, string Path)> _sets = [];
    private readonly Dictionary<string, FileSet> _readOnly = [];

    public List<Place> Places { get; } = [];

    private string Folder => draft.Stack.Folder;

    public void Mount()
    {
        List<ProjectMount> mounts =
        [
            .. from service in draft.Stack.Services
               from mount in ProjectDraft.MountsOf(service)
               let bind = draft.BindOf(service, mount)
               where bind?.IsOfProject == true
               select new ProjectMount(service, mount, bind, ProjectPath.Of(Folder, mount.Source!, bind.Position.ToString())),
        ];
        mounts.ForEach(CheckSource);
        FindPlaces(mounts);
        var ignored = new IgnoredFiles(Folder);
        foreach (var place in Places)
        {
            var inner = mounts.Select(mount => Below(mount.Path, place.Path)).OfType<string>().ToList();
            if (place.Read(ignored, inner, [.. PlacesBelow(place.Path).Select(one => one.Below)]) is { } manifest)
            {
                Keep(place.Files!, manifest, place.Path);
            }
        }

        foreach (var service in mounts.GroupBy(mount => mount.Service))
        {
            Dictionary<string, FileSet> label = [];
            service.ToList().ForEach(mount => Replace(mount, label));
            ProjectDraft.ContainerOf(service.Key).Labels![KnownLabels.ProjectFiles.Name] = FileSetLabel.Write(label);
        }
    }

    /// <summary>Sends the manager each set that the running services do not have already.</summary>
    public void Upload()
    {
        var inUse = draft.Running.Values
            .SelectMany(service =>
                FileSetLabel.Parse(draft.Stack.Name, service.TaskTemplate?.ContainerSpec?.Labels)?.Values.ToList() ?? []);
        foreach (var (files, manifest, path) in _sets.Values)
        {
            if (inUse.Contains(files) && draft.Client.Get($"/swarmnet/images/{files.Id}/copies").Items("NodeIDs").Count > 0)
            {
                continue;
            }

            draft.Invocation.Out.WriteLine($"Sending {path} ({Humanize.Size(manifest.Entries.Sum(entry => entry.SizeBytes))})");
            draft.Invocation.Context.Flush();
            using var archive = new ArchiveContent(target => Write(manifest, path, target));
            var route = StackTurn.PathOf(draft.Stack.Name, $"files/{files.Digest}?size={files.SizeBytes}");
            draft.Client.Send(HttpMethod.Put, route, archive).Dispose();
        }
    }

    private string? Below(string path, string other) => ProjectPath.Below(Folder, path, other);

    private void Write(FileManifest manifest, string path, Stream target)
    {
        try
        {
            FileSetArchive.Write(manifest, ProjectPath.Locate(Folder, path), target);
        }
        catch (InvalidDataException)
        {
            throw new CliException($"{path} changed while it was sent, so no service was changed: try again");
        }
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
            _ when mount.IsWritable && ProjectDraft.IsGlobal(mount.Service) =>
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
    private void FindPlaces(List<ProjectMount> mounts)
    {
        var mounted = draft.Running.Values.SelectMany(ProjectDraft.MountsOf).Select(mount => mount.Source ?? "");
        foreach (var volume in draft.Volumes.Keys.Where(draft.HasVolume).Union(mounted).Order(StringComparer.Ordinal))
        {
            if (ProjectVolumeNames.PathOf(draft.Stack.Name, volume) is not { } path)
            {
                continue;
            }

            var users = mounts.FindAll(mount => (Below(mount.Path, path) ?? Below(path, mount.Path)) is not null);
            var place = new Place(draft, path);
            if (users.Exists(mount => mount.IsWritable))
            {
                Places.Add(place);
            }
            else if (users.Count > 0 && place.IsWritten)
            {
                draft.Note($"Keeping {path} in volume {volume}, because tasks have written to it");
                Places.Add(place);
            }
        }

        foreach (var mount in mounts.Where(mount => mount.IsWritable).OrderBy(mount => Path.GetFullPath(mount.Path, Folder).Length))
        {
            if (PlaceOf(mount.Path) is null)
            {
                Places.Add(new(draft, mount.Path));
            }
        }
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

    private void Replace(ProjectMount mount, Dictionary<string, FileSet> label)
    {
        var mounts = ProjectDraft.MountsOf(mount.Service);
        mounts.Remove(mount.Mount);
        var target = mount.Mount.Target!.TrimEnd('/');
        if (PlaceOf(mount.Path) is { } own)
        {
            Add(own, target, Below(mount.Path, own.Path)!);
        }
        else
        {
            label[target] = _readOnly.GetValueOrDefault(mount.Path) ?? (_readOnly[mount.Path] = ReadOnlyFiles(mount));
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
            if (ProjectDraft.IsGlobal(mount.Service))
            {
                throw new CliException(
                    $"{mount.Bind.Position}: {place.Path} is written to, so it is on one node, but the service is global: "
                    + "mount a path that no service writes to, or remove deploy.mode");
            }

            var options = new VolumeOptions { NoCopy = true, Subpath = FileManifests.Join(PlaceFolder.Content, rest) };
            mounts.Add(draft.VolumeMount(place.Volume, path, mount.Mount.ReadOnly, options));
            label[place.Volume] = place.Files!;
        }
    }

    private FileSet ReadOnlyFiles(ProjectMount mount)
    {
        var root = ProjectPath.Locate(Folder, mount.Path);
        if (!Path.Exists(root))
        {
            draft.Note($"{mount.Bind.Position}: warning: {mount.Path} does not exist, so the service gets an empty folder");
        }

        var below = PlacesBelow(mount.Path).ToList();
        var scan = new FolderScan(root, mount.Path, skipped: [.. below.Select(one => one.Below)]);
        below.ForEach(one => scan.AddMountPoint(one.Below, one.Place.IsFile));
        var manifest = scan.ToManifest(dataPaths: []);
        var files = FileSet.Of(draft.Stack.Name, manifest);
        Keep(files, manifest, mount.Path);
        return files;
    }

    private void Keep(FileSet files, FileManifest manifest, string path) => _sets.TryAdd(files.Digest, (files, manifest, path));

    /// <summary>A bind mount whose source is <paramref name="Path"/> of the project.</summary>
    private sealed record ProjectMount(ServiceSpec Service, Mount Mount, StackBind Bind, string Path)
    {
        public bool IsWritable => Mount.ReadOnly != true;
    }
}
