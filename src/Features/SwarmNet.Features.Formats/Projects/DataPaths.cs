using SwarmNet.Features.FileSets;

namespace SwarmNet.Features.Projects;

/// <summary>The user's answers about which parts of a writable path are data. The answer nearest to a file decides.</summary>
internal sealed class DataPaths(FileManifest? manifest)
{
    public HashSet<string> Data { get; } = [.. manifest?.DataPaths ?? []];

    /// <summary>The paths that are not data, whatever they look like.</summary>
    public HashSet<string> Sent { get; } = [.. manifest?.SentPaths ?? []];

    public bool Contains(string path) => Data.Count > 0
        && FileManifests.Ancestry(path).FirstOrDefault(one => Data.Contains(one) || Sent.Contains(one)) is { } nearest
        && Data.Contains(nearest);

    public void Send(string path)
    {
        Data.Remove(path);
        Sent.Add(path);
    }

    public bool SaysTheSame(DataPaths other) => Data.SetEquals(other.Data) && Sent.SetEquals(other.Sent);
}
