using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The step from what a writable path's volume has to the files that a deployment or a rollback wants there.</summary>
internal sealed class PlaceChange
{
    private readonly ProjectPlan _plan;
    private readonly string _path;

    public PlaceChange(ProjectPlan plan, string path)
    {
        (_plan, _path) = (plan, path);
        var source = plan.SourceOf(ProjectVolumeNames.OfPath(plan.Swarm.Stack, path));
        Volume = plan.ReportOf(source);
        Deployed = plan.DeployedIn(source);
    }

    public VolumeReport Volume { get; }

    /// <summary>The recorded version, which the volume may not have yet, or may have lost again when an update was undone.</summary>
    public DeployedFiles? Deployed { get; }

    public bool IsDeployedNewer => Deployed?.Manifest is { } recorded && (Merged is null || recorded.Sequence > Merged.Sequence);

    /// <summary>A new copy of the user's latest answers.</summary>
    public DataPaths Answers => new(IsDeployedNewer ? Deployed!.Manifest : Merged);

    private FileManifest? Merged => Volume.State.Base;

    /// <summary>Whether the recorded version gives the same files, so that no task needs to restart.</summary>
    public bool IsDeployed(FileManifest wanted)
    {
        if (Deployed?.Manifest is not { } recorded || recorded.Sequence < Merged?.Sequence)
        {
            return false;
        }

        // A service merges a version only once, so one that was undone needs a new number.
        var wasApplied = Volume.State.Applied.Values.Contains(Deployed.Record.Digest) || !IsDeployedNewer;
        if (wasApplied && !Volume.HasMerged(recorded))
        {
            return false;
        }

        var answers = new DataPaths(wanted);
        return answers.SaysTheSame(Answers) && Outcome(wanted).SetEquals(Outcome(recorded));

        HashSet<FileEntry> Outcome(FileManifest manifest) => [.. manifest.KeptPaths.Select(Volume.Known.GetValueOrDefault)
            .OfType<FileEntry>().UnionBy(manifest.Entries, entry => entry.Path).Where(entry => !answers.Contains(entry.Path))];
    }

    /// <summary>Makes the files the path's newest version, which every service that mounts it merges when it restarts.</summary>
    public FileManifest Numbered(FileManifest wanted) => new(wanted)
    {
        Sequence = 1 + Volume.State.AppliedSequences.Values.Append(Merged?.Sequence ?? 0).Append(Deployed?.Manifest?.Sequence ?? 0).Max(),
    };

    /// <summary>Asks the volume's node what the merge would do, and notes that.</summary>
    public void Preview(FileManifest version)
    {
        var notes = _plan.Notes;
        if (Volume.HasRescuedFiles)
        {
            notes.Sentences.Add($"warning: an interrupted merge has set a file of {_path} aside that a task may have written: "
                + $"an export of volume {Volume.Name} has it in {PlaceNames.Rescued}");
        }

        if (!Volume.Exists || Volume.HasMerged(version))
        {
            return;
        }

        var answer = _plan.Swarm.Compare(Volume.Name, version)
            ?? throw new CliException($"the node with volume {Volume.Name} has stopped answering: try again\nNothing was deployed.");
        notes.Conflicts.AddRange(answer.Conflicts.Select(NameOf));
        notes.Spared.AddRange(answer.Spared?.Select(NameOf) ?? []);
        notes.Removed.AddRange(answer.Removals?.Select(NameOf) ?? []);
    }

    private string NameOf(string file) => FileManifests.Join(_path, file);
}
