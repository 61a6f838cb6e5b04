using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Divides what a checkout has in a writable path into the project's files and the rest. A guess becomes data only at the first
/// deployment, which asks. Later it withholds a file for as long as that looks like data, and changes nothing in the swarm.
/// </summary>
internal sealed class PlaceContent
{
    // Data above this is not hashed for the upload's record.
    private const int MaxListedFiles = 1000;
    private const int MaxConfigurationFiles = 50;

    private readonly MountedPath _path;
    private readonly HashSet<string> _withheld;

    /// <param name="path">The writable path.</param>
    /// <param name="answers">The user's earlier answers, which get the new ones.</param>
    /// <param name="deployed">What the swarm has from the project; null at the first deployment.</param>
    /// <param name="mounted">The paths below it that services mount.</param>
    /// <param name="places">The paths below it that are places of their own.</param>
    public PlaceContent(
        MountedPath path, DataPaths answers, Dictionary<string, FileEntry>? deployed, List<string> mounted, HashSet<string> places)
    {
        (_path, Answers) = (path, answers);
        foreach (var sent in path.Plan.Choices.Send.Select(path.Below).OfType<string>())
        {
            answers.Send(sent);
        }

        var settings = path.Plan.Choices.Settings.Where(file => FileManifests.IsWithin(file, path.Root) && path.Git.IsIgnored(file));
        foreach (var file in settings.Where(_ => deployed is null).Select(file => file[path.Root.Length..].TrimStart('/')))
        {
            answers.Send(file);
            path.Plan.Notes.Sentences.Add($"Treating {path.NameOf(file)} as configuration, because the deployment reads it");
        }

        var found = new DataSearch(path.Root, path.Git)
        {
            Answers = answers,
            IsMirror = path.IsMirror,
            Mirrors = path.Mirrors,
            Skipped = places,
            Deployed = deployed,
        }.Run();
        Data = found.Where(one => FolderScan.KindOf(path.Locate(one.Key)) == HostPathKind.Filled).ToDictionary();
        var unsent = found.Keys.Where(one => !IsHarmless(one)).ToList();
        _withheld = [.. places, .. unsent];
        var scan = new FolderScan(path.Root, path.Name, _withheld);
        if (deployed is null)
        {
            // Without its data, the volume still gets the folders of that, and the files that services mount, with their owners.
            answers.Data.UnionWith(unsent);
            unsent.Where(one => Directory.Exists(path.Locate(one))).Concat(mounted.Where(answers.Contains)).ToList().ForEach(scan.AddEmpty);
        }

        Entries = scan.Entries;

        // Nobody is asked about what is empty. It is sent once, and a folder's owner and mode go on following the checkout.
        bool IsHarmless(string file) => found[file] == DataReason.Ignored && !Data.ContainsKey(file)
            && (deployed is null || deployed.GetValueOrDefault(file) is { SizeBytes: 0 });
    }

    public DataPaths Answers { get; }

    /// <summary>The project's files.</summary>
    public List<FileEntry> Entries { get; }

    /// <summary>The paths that have content which is not sent.</summary>
    public Dictionary<string, DataReason> Data { get; }

    /// <summary>Whether it has a few tracked files and nothing else. A placeholder shows that a folder is meant to be written to.</summary>
    public bool IsConfiguration => _withheld.Count + Answers.Data.Count == 0 && Entries.Count is > 0 and <= MaxConfigurationFiles
        && Entries.TrueForAll(entry => _path.TrackingOf(entry.Path, null) == Tracking.Tracked && !DataSearch.IsPlaceholder(entry.Path));

    public bool IsWithheld(string file) => Answers.Contains(file) || FileManifests.Ancestry(file).Any(_withheld.Contains);

    public IEnumerable<string> DescribeWithheld()
    {
        var folders = Data.Keys.Select(_path.Locate).ToHashSet();
        var tracked = (folders.Count > 0 ? _path.Git.Tracked : null)?.Where(file =>
            FileManifests.Ancestry(file).Skip(1).Any(folders.Contains) && File.Exists(file) && !DataSearch.IsPlaceholder(file)) ?? [];
        return Data.Select(one => $"{_path.NameOf(one.Key)} ({Reason(one.Value)})")
            .Concat(tracked.Select(file => $"{_path.NameOf(LocalPath.Relative(_path.Root, file))} (git tracks it, but it lies in data)"));

        static string Reason(DataReason reason) =>
            reason == DataReason.Answered ? "the swarm has its own data there" : DataSearch.Describe(reason);
    }

    /// <summary>The state of the volume that an upload of the whole path makes. It tells later what tasks have changed.</summary>
    public PlaceState UploadState()
    {
        var state = new PlaceState { Base = new ManifestDraft(_path.Name, Entries).ToManifest(Answers) };
        try
        {
            var skipped = Entries.Where(entry => entry.SizeBytes > 0).Select(entry => entry.Path).ToHashSet();
            var scan = new FolderScan(
                _path.Root, _path.Name, skipped, DataSearch.LargeBytes, Entries.Count - skipped.Count + MaxListedFiles);
            state.Uploaded.AddRange(scan.Entries.Where(entry => Answers.Contains(entry.Path)));
        }
        catch (CliException)
        {
            // Data that is not listed counts as written by a task.
        }

        return state;
    }
}
