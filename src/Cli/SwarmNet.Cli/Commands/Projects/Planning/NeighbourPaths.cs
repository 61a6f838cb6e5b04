using SwarmNet.Cli.CommandLine;
using SwarmNet.Features.Builds;
using SwarmNet.Features.FileSets;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>
/// Refuses a folder that another project mounts too, such as <c>../downloads</c>. Compose would share it, and here each project would get
/// a copy. The swarm has only a hash of each project's folder, so this looks for that folder near its own.
/// </summary>
/// <param name="stack">The project that is deployed.</param>
/// <param name="folder">Its folder.</param>
/// <param name="source">Its origin and its services.</param>
internal sealed class NeighbourPaths(string stack, string folder, ProjectSource source)
{
    private const string Remedy = "To share it, mount a volume with the same \"name:\" in each project, or an absolute path of one host";

    private List<string> NearbyFolders => field ??= [.. Upwards().SelectMany(one => FoldersIn(one).Prepend(one))];

    /// <summary>Returns a warning for each path that is a copy already. A refusal would keep both projects from being updated.</summary>
    /// <param name="paths">The project's relative paths.</param>
    /// <param name="projects">The leader's list.</param>
    /// <exception cref="CliException">This deployment would make a second copy of a folder that one of the projects writes to.</exception>
    public List<string> Check(IEnumerable<DeployedPath> paths, List<ListedProject> projects)
    {
        // A project that is down keeps its copy.
        var deployed = projects.FindAll(project => project.IsDeployed || project.HasVolumes);
        var own = deployed.Find(project => project.Name == stack) ?? new();
        List<string> warnings = [];
        foreach (var path in paths)
        {
            var others = deployed.Where(other => other.Name != stack && Shares(other, path)).Select(other => other.Name);
            if (string.Join(", ", others) is not { Length: > 0 } names)
            {
                continue;
            }

            if (!PathsOf(own, withReadOnly: !path.IsWritable).Contains(path.Path))
            {
                throw new CliException($"{stack} would get its own copy of {path.Path}, which {names} mounts too, and neither would see "
                    + $"the other's writes\nNothing was deployed. {Remedy}. If nobody writes to it, add :ro in each. "
                    + "If they are meant to be separate, mount another folder. If that project is no longer needed, run its `down -v`.");
            }

            warnings.Add($"warning: {stack} and {names} each have their own copy of {path.Path}. {Remedy}");
        }

        return warnings;
    }

    private static IEnumerable<string> PathsOf(ListedProject project, bool withReadOnly) =>
        project.WritablePaths.Concat(withReadOnly ? project.ReadOnlyPaths : []);

    private static List<string> FoldersIn(string parent)
    {
        try
        {
            return [.. Directory.EnumerateDirectories(parent).Select(LocalPath.Normal)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A project in there is taken for a neighbour, as one from another machine is.
            return [];
        }
    }

    /// <summary>A path such as <c>..</c> is usually the project's own repository, which has no neighbour.</summary>
    private static bool Contains(string outerFolder, string outer, string innerFolder, string inner) =>
        Path.GetFileName(outer) != ".." && FileManifests.IsWithin(Resolve(innerFolder, inner), Resolve(outerFolder, outer));

    private static string Resolve(string start, string path) => LocalPath.Full(path, start).TrimEnd('/');

    private IEnumerable<string> Upwards()
    {
        for (var one = folder; one is not null; one = LocalPath.Parent(one))
        {
            yield return one;
        }
    }

    private bool Shares(ListedProject other, DeployedPath path) => PathsOf(other, withReadOnly: path.IsWritable).Any(theirs =>
        FolderOf(other) is var place && (Contains(folder, path.Path, place, theirs) || Contains(place, theirs, folder, path.Path)));

    private string FolderOf(ListedProject other)
    {
        var name = other.Name;
        var id = ProjectOrigin.Parser.ParseFrom(other.Origin).LocationId;
        var found = id == source.Origin.LocationId ? folder : NearbyFolders.Find(one => ContextFiles.Hash(one) == id);

        // The same services under another name are a staging copy, which is meant to have its own data.
        var isCopy = other.Services.Exists(service => source.Declared.Contains(stack + service[name.Length..]));
        if (found is not null && !(found == folder && isCopy))
        {
            return found;
        }

        // It is taken for a neighbour that is named as its stack.
        var neighbour = Resolve(folder, $"../{name}");
        return neighbour == folder ? $"{folder}.{name}" : neighbour;
    }
}
