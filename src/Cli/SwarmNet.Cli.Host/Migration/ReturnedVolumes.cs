using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Migration;
using SwarmNet.Features.Volumes.Copying;

namespace SwarmNet.Cli.Migration;

/// <summary>The way back for volumes: each is copied beside Docker's own, which is then renamed and never deleted.</summary>
/// <param name="root">The daemon's data root.</param>
/// <param name="journal">The journal of the way back.</param>
internal sealed class ReturnedVolumes(string root, MigrationJournal journal)
{
    /// <summary>Copies those of the daemon's volumes that came from Docker or are new, and returns their names.</summary>
    public List<string> Copy(IEnumerable<SourceVolume> present, bool isLive)
    {
        // Unless the takeover has installed all volumes, no task has run, and those that the daemon has may be of an earlier migration.
        if (journal.Reached == MigrationStep.TakeOver && !new StagedVolumes(root).AreInstalled)
        {
            return [];
        }

        var volumes = present.Where(IsReturned).ToList();
        foreach (var volume in volumes)
        {
            var data = DataOf(volume.Name);
            if (FileListing.StatusOf(data) is { } own
                && own.Id.Device != FileListing.StatusOf(Path.GetDirectoryName(data) + "/.")?.Id.Device)
            {
                throw new CliException($"{data} is a mount point, so it cannot be replaced. Unmount it.");
            }

            new VerifiedCopy(volume.DataIn(root), CopyOf(volume.Name), Path.Combine(root, "migration", "records", volume.Name)).Run(isLive);
        }

        return volumes.ConvertAll(volume => volume.Name);
    }

    /// <summary>Puts the verified copies in the place of Docker's volumes.</summary>
    public void Swap(DateTimeOffset now) => journal.Returned?.ForEach(name => StagedVolumes.Replace(DataOf(name), CopyOf(name), now));

    private bool IsReturned(SourceVolume volume) => journal.Volumes.Find(known => known.Name == volume.Name) is { } known
        ? known.IsCopied() && volume.IsCopied()
        : volume is { Driver: "local", Options.Count: 0 } && !volume.Labels.ContainsKey("com.docker.volume.anonymous")
            && !volume.Name.Contains(".replaced-", StringComparison.Ordinal)
            && !volume.Name.Contains(".arriving-", StringComparison.Ordinal);

    private string DataOf(string name) => Path.Combine(journal.DockerRoot, "volumes", name, "_data");

    private string CopyOf(string name) => DataOf(name) + ".returning";
}
