using Microsoft.Extensions.Logging;
using SwarmNet.Features.FileSets;

namespace SwarmNet.Features.Projects;

/// <summary>Brings the volume of a writable path to the version that a starting task names. The caller holds the volume's lock.</summary>
internal sealed partial class PlaceUpdate(PlaceFolder folder, string volume, string service, FileSet files, ILogger logger)
{
    /// <inheritdoc cref="PlaceWriter.BeforeStep"/>
    public Action<string>? BeforeStep { get; init; }

    /// <summary>A service that has not changed must not undo what a later deployment of another one has brought.</summary>
    public bool IsDue() => folder.IsInterrupted || folder.ReadStoredState().Applied.GetValueOrDefault(service) != files.Digest;

    /// <param name="store">Has the files.</param>
    /// <exception cref="MergeConflictException">A task has changed a file that this version changes too.</exception>
    public void Run(FileSetStore store)
    {
        var writer = new PlaceWriter(folder, volume, logger) { BeforeStep = BeforeStep };
        writer.Recover();
        var state = folder.ReadState();
        var manifest = store.ManifestOf(files);
        if (IsOutdated(manifest, state))
        {
            return;
        }

        var merge = new PlaceMerge(state, IsUndo(manifest, state) ? Sparing(manifest, state) : manifest, folder);
        if (merge.Conflicts.Count > 0)
        {
            throw new MergeConflictException(merge.Conflicts);
        }

        if (folder.IsInterrupted)
        {
            folder.WriteState(state);
        }

        try
        {
            writer.Apply(merge, store.ContentOf(files));
        }
        catch (IOException)
        {
            // The staged files must not keep the disk full.
            writer.Recover();
            throw;
        }

        merge.Next.Applied[service] = files.Digest;
        merge.Next.AppliedSequences[service] = manifest.Sequence;
        folder.WriteState(merge.Next);
        folder.Finish();
    }

    /// <summary>A rollback by the user numbers its version anew, so only a failed update leads to an earlier number.</summary>
    private static bool IsUndo(FileManifest manifest, PlaceState state) =>
        manifest.Sequence > 0 && manifest.Sequence < state.Base?.Sequence;

    [LoggerMessage(LogLevel.Warning, "{Path} in volume {Volume} does not return to version {Version}, because it may be the only copy")]
    private static partial void LogSpared(ILogger logger, string path, string volume, ulong version);

    private FileManifest Sparing(FileManifest manifest, PlaceState state)
    {
        var spared = UndoneVersion.SparedPaths(state, manifest, folder);
        foreach (var path in spared)
        {
            LogSpared(logger, Wording.Plain(FileManifests.Join(PlaceNames.Content, path)), volume, manifest.Sequence);
        }

        return UndoneVersion.Keeping(manifest, spared);
    }

    /// <summary>Whether the task is of an earlier deployment than the volume's files, as a job that a rollback has left is.</summary>
    private bool IsOutdated(FileManifest manifest, PlaceState state)
    {
        if (state.Base is not { } current || manifest.Sequence >= current.Sequence)
        {
            return false;
        }

        if (state.Applied.GetValueOrDefault(service) == files.Digest)
        {
            return true;
        }

        // A version that an earlier release has stored may have no number.
        if (manifest.Sequence == 0)
        {
            return false;
        }

        // A service that ran the current version is being rolled back, and its files return with it.
        var ranCurrent = state.Applied.ContainsKey(service)
            && state.AppliedSequences.GetValueOrDefault(service, current.Sequence) == current.Sequence;
        return !ranCurrent;
    }
}
