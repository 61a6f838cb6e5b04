using Google.Protobuf;
using SwarmNet.Features.FileSets;
using Kind = SwarmNet.Protocol.FileEntry.Types.Kind;

namespace SwarmNet.Features.Projects;

/// <summary>A node's answers about the volume of a writable path. They change nothing.</summary>
internal static class PlaceReport
{
    // Above this, the whole path counts as written.
    private const int MaxWritten = 1000;

    /// <summary>What the volume has from the project, and where it differs from that.</summary>
    public static VolumeComparison Describe(PlaceFolder folder)
    {
        var state = folder.ReadState();
        var written = PlaceStates.Written(state, folder).Take(MaxWritten + 1).ToList();
        return new()
        {
            Base = state.Base?.ToByteArray() ?? [],
            State = new PlaceState(state) { Base = null }.ToByteArray(),
            IsWritten = written.Count + state.Kept.Count + state.Uploaded.Count > 0,
            Written = written.Count > MaxWritten ? [""] : written.ConvertAll(Representable),
            IsEmpty = folder.List("").Count == 0 && folder.At("") is null or { Kind: Kind.Folder },
            IsInterrupted = folder.IsInterrupted,
            HasRescuedFiles = folder.Has(PlaceNames.Rescued),
        };
    }

    /// <summary>What a merge of these files would do now.</summary>
    public static VolumeComparison Compare(PlaceFolder folder, FileManifest manifest)
    {
        var merge = new PlaceMerge(folder.ReadState(), manifest, folder);
        var replaced = merge.Writes.Where(entry => entry.Kind == Kind.Folder).Select(entry => merge.Expected(entry.Path));
        var removed = merge.Removals.Concat(replaced).Where(entry => entry is { Kind: not Kind.Folder });
        return new()
        {
            Conflicts = [.. merge.Conflicts.Distinct()],
            Removals = [.. removed.Select(entry => entry!.Path)],
            Spared = [.. merge.Spared],
        };
    }

    /// <summary>JSON cannot hold a name that is not UTF-8, so its folder stands for it.</summary>
    private static string Representable(string path) =>
        System.Text.Unicode.Utf8.IsValid(Linux.PathEncoding.GetBytes(path)) ? path : FileManifests.ParentOf(path);
}
