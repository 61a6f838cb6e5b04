using SwarmNet.Engine.Containers;
using SwarmNet.Engine.Images;
using SwarmNet.Protocol;

namespace SwarmNet.Daemon;

/// <summary>
/// Reports what the daemon has kept because it could not read it, until an operator has repaired or deleted it, and the problems of
/// volume plugins.
/// </summary>
internal sealed class UnreadableFiles(string dataRoot, ContainerEngine containers, ImageStore images, NodeProblems problems)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(30);
    private static readonly string[] s_folders =
        ["", "images", "images/configs", "networks", "plugins/images", "plugins/images/configs", "swarm", "worker"];

    /// <summary>Reports now, and then until the result is disposed.</summary>
    public ITimer Start(TimeProvider time) => time.CreateTimer(_ => Report(), null, TimeSpan.Zero, s_period);

    private static NodeProblem Problem(string path, string text, string remedy, bool isWarning = false) =>
        new() { Kind = NodeProblem.Types.Area.Storage, Subject = path, Text = text, Remedy = remedy, IsWarning = isWarning };

    private void Report()
    {
        try
        {
            problems.Set("volume plugins", containers.PluginVolumes.Problems);
            var volumes = Path.Combine(dataRoot, "volumes");
            var damaged = s_folders.Select(folder => Path.Combine(dataRoot, folder))
                .Concat(Directory.Exists(volumes) ? Directory.GetDirectories(volumes) : []).Where(Directory.Exists)
                .SelectMany(folder => Directory.GetFileSystemEntries(folder, "*.damaged*")).Order(StringComparer.Ordinal);
            problems.Set(
                "unreadable files",
                [
                    .. containers.UnreadableFolders.Select(folder => Problem(
                        folder, "the container's record is unreadable; its data is kept, and prune skips what it may use",
                        "restore container.json and restart the daemon, or save what you need and delete the folder")),
                    .. images.IncompleteImages.Select(file => Problem(
                        file, "a layer of this image is missing or damaged; its other layers are kept",
                        "pull or load the image again, or delete this file")),
                    .. damaged.Select(path => Problem(
                        path, "it was unreadable and has been set aside",
                        "restore it, or delete it if nothing is missing", isWarning: true)),
                ]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A folder was removed meanwhile, or the disk fails, which the node's conditions show. The last report stands.
        }
    }
}
