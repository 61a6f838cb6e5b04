using System.Text.Json.Nodes;
using Google.Protobuf;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>A writable path of a project. The swarm keeps it in one volume, into which nodes merge the project's files.</summary>
internal sealed class Place(ProjectDraft draft, string path)
{
    public string Path => path;

    public string Volume { get; } = ProjectVolumeNames.OfPath(draft.Stack.Name, path);

    /// <summary>Where it is on this machine.</summary>
    public string Root { get; } = ProjectPath.Locate(draft.Stack.Folder, path);

    public bool Exists => draft.HasVolume(Volume);

    /// <summary>True also if the node with the volume cannot say.</summary>
    public bool IsWritten => Exists && (!State.Exists || State.IsTrue("IsWritten"));

    public bool IsFile => Base?.Entries[0].Kind == Kind.File || File.Exists(Root);

    /// <summary>The files that tasks get. Set by <see cref="Read"/>.</summary>
    public FileSet? Files { get; private set; }

    /// <summary>The paths below it that have data on this machine, each with the reason. Set by <see cref="Read"/>.</summary>
    public Dictionary<string, string> Data { get; private set; } = [];

    private Json State => field ??= Exists ? Compare([]) : Json.Absent;

    /// <summary>The project's files that the volume last got.</summary>
    private FileManifest? Base =>
        field ??= State.Text("Base") is { Length: > 0 } text ? FileManifests.Parse(Convert.FromBase64String(text)) : null;

    /// <summary>Lists the project's files, and stops at a conflict. Null if the files stay those that the running services have.</summary>
    /// <param name="ignored">What git ignores.</param>
    /// <param name="mounted">The paths below it that services mount.</param>
    /// <param name="places">The paths below it that are places of their own.</param>
    public FileManifest? Read(IgnoredFiles ignored, List<string> mounted, HashSet<string> places)
    {
        if (Exists && !State.Exists)
        {
            return KeepRunningFiles();
        }

        if (Base?.Entries[0].Kind == Kind.File && Base.DataPaths.Count == 0 && !System.IO.Path.Exists(Root))
        {
            throw new CliException(
                $"the file {path} does not exist, but the swarm has it in volume {Volume}: restore it, or remove its mount");
        }

        var recorded = Base?.DataPaths.ToHashSet() ?? [];
        var hasFiles = Base?.Entries.Any(entry => entry.SizeBytes > 0) == true;
        var found = new DataSearch(Root, ignored.Around(path), [.. places, .. recorded], mayBeLarge: hasFiles).Found;
        Data = found.Concat(recorded.Select(one => KeyValuePair.Create(one, "it was data before")))
            .Where(one => FolderScan.KindOf(System.IO.Path.Join(Root, one.Key)) == HostPathKind.Filled)
            .DistinctBy(one => one.Key).ToDictionary();
        var scan = new FolderScan(Root, path, [.. places, .. recorded, .. found.Keys]);
        var manifest = Base is null ? First(scan, [.. found.Keys], mounted) : Next(scan, Base, [.. recorded.Union(found.Keys)], mounted);
        Files = FileSet.Of(draft.Stack.Name, manifest);
        if (Exists && !manifest.Equals(Base))
        {
            RefuseConflicts(Compare(manifest.ToByteArray()).Items("Conflicts"));
        }

        return manifest;
    }

    private static bool IsIn(string path, List<string> folders) => folders.Exists(folder => FileManifests.IsWithin(path, folder));

    /// <summary>
    /// Without its data, the volume still gets the folders of that, and the files that services mount, with their owners.
    /// </summary>
    private FileManifest First(FolderScan scan, List<string> data, List<string> mounted)
    {
        foreach (var one in data.Where(one => Directory.Exists(System.IO.Path.Join(Root, one)))
            .Concat(mounted.Where(one => IsIn(one, data))))
        {
            scan.AddEmpty(one);
        }

        return scan.ToManifest(data);
    }

    /// <summary>Data on this machine changes nothing, so that running the project here does not restart it in the swarm.</summary>
    private FileManifest Next(FolderScan scan, FileManifest before, List<string> data, List<string> mounted)
    {
        var frozen = before.Entries.Where(entry => IsIn(entry.Path, data)).ToList();
        foreach (var entry in frozen.Where(entry => entry.Kind == Kind.Folder || mounted.Contains(entry.Path)))
        {
            scan.AddEmpty(entry);
        }

        // A folder that a fresh clone lacks keeps its owner and mode.
        if (!System.IO.Path.Exists(Root))
        {
            scan.AddEmpty(before.Entries[0]);
        }

        // Files that have become data would otherwise count as removed.
        var converted = data.Where(one => frozen.Exists(entry => entry.Kind != Kind.Folder && FileManifests.IsWithin(entry.Path, one)));
        return scan.ToManifest(before.DataPaths.Union(converted));
    }

    private FileManifest? KeepRunningFiles()
    {
        var node = draft.Volumes[Volume].Items("Nodes").FirstOrDefault()?.Text();
        Files = draft.Running.Values
            .Select(service => FileSetLabel.Parse(draft.Stack.Name, service.TaskTemplate?.ContainerSpec?.Labels)?.GetValueOrDefault(Volume))
            .FirstOrDefault(files => files is not null)
            ?? throw new CliException($"{path} is in volume {Volume} on {node}, which does not answer: see `swarm volume ls --cluster`");
        draft.Note($"warning: changes in {path} are not sent, because {node} has its volume and does not answer: deploy again later");
        return null;
    }

    /// <summary>Absent if the node cannot be reached.</summary>
    private Json Compare(byte[] manifest)
    {
        try
        {
            return draft.Ask($"volumes/{Volume}/compare", new JsonObject { ["Manifest"] = Convert.ToBase64String(manifest) });
        }
        catch (EngineException error) when (error.Status is 404 or > 500)
        {
            return Json.Absent;
        }
    }

    private void RefuseConflicts(List<Json> conflicts)
    {
        if (conflicts.Count > 0)
        {
            var lines = string.Concat(conflicts.Select(conflict => $"\n  {FileManifests.Join(path, conflict.Text())}"));
            throw new CliException($"both the project and a task have changed these files, so nothing was deployed:{lines}\n"
                + "Undo the project's change, or make both versions equal: swarm cp copies a file out of a task, and into it.");
        }
    }
}
