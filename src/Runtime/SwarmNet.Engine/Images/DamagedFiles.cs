using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>The files that <see cref="DurableFile.Read"/> has set aside. They show a loss until an operator deletes them.</summary>
internal static class DamagedFiles
{
    /// <summary>Whether a version of the file at this path has been set aside.</summary>
    public static bool Exist(string path) =>
        Directory.EnumerateFileSystemEntries(Path.GetDirectoryName(path)!, $"{Path.GetFileName(path)}*.damaged").Any();
}
