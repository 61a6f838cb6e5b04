using SwarmNet.Cli.Specs;
using SwarmNet.Features.FileSets;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Finds a folder that two projects share under Compose, such as <c>../downloads</c>. The swarm does not know where their folders are,
/// so this takes them for neighbours that are named as their stacks. Pure.
/// </summary>
internal static class NeighbourPaths
{
    /// <param name="stack">The project that is deployed.</param>
    /// <param name="paths">Its relative paths.</param>
    /// <param name="projects">The leader's list.</param>
    public static IEnumerable<string> Warnings(string stack, IEnumerable<DeployedPath> paths, List<Json> projects) =>
        from path in paths
        let others = projects.Where(other => other.Text("Name") != stack && other.IsTrue("IsDeployed") && Shares(other, stack, path))
            .Select(other => other.Text("Name")).ToList()
        where others.Count > 0
        select $"warning: {stack} and {string.Join(", ", others)} each get their own copy of {path.Path}, and do not see each other's "
            + "writes: to share it, mount a volume with the same \"name:\" in each, or an absolute path of one host";

    private static bool Shares(Json other, string stack, DeployedPath path)
    {
        var own = FromParent(stack, path.Path);
        return other.Items("WritablePaths").Concat(path.IsWritable ? other.Items("ReadOnlyPaths") : [])
            .Select(theirs => FromParent(other.Text("Name"), theirs.Text()))
            .Any(theirs => Contains(own, theirs) || Contains(theirs, own));
    }

    /// <summary>A path such as <c>..</c> is usually the project's own repository, which has no neighbour.</summary>
    private static bool Contains(string outer, string inner) => Path.GetFileName(outer) != ".." && FileManifests.IsWithin(inner, outer);

    private static string FromParent(string stack, string path) => path.Split('/')[0] == "." ? $"../{stack}{path[1..]}" : path;
}
