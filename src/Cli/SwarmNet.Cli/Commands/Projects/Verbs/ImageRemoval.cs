using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Grammar;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary><c>down --rmi</c>: removes images from all nodes. As under Compose, one that is in use stays with a warning.</summary>
/// <param name="context">The command's context.</param>
/// <param name="removed">The services that have gone.</param>
internal sealed class ImageRemoval(CliContext context, List<ProjectService> removed)
{
    // A node removes a task's container a moment after the managers have forgotten the task.
    private static readonly TimeSpan s_containerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    private readonly long _started = context.Time.GetTimestamp();
    private readonly HashSet<(string Name, string NodeId)> _kept = [];

    public static void CheckRole(EngineClient client)
    {
        if (client.Call(AccessCalls.WhoAmI).Role != "admin")
        {
            throw new CliException("--rmi needs the role admin, because all stacks share the images: leave it out\nNothing was changed.");
        }
    }

    public void Remove(IEnumerable<string> images)
    {
        var (listed, services) = (List(), context.Client.GetAll<EngineService>("/services"));
        var names = images.Select(Normalized).Distinct().ToList();
        var targets = names.ConvertAll(name => TargetOf(name, listed.Items));
        foreach (var target in targets)
        {
            var copies = listed.Items.FindAll(target.Matches);
            if (copies.Count == 0)
            {
                continue;
            }

            // A service may need it on any node, and no registry may have it.
            if (services.Find(service => Normalized(service.Image) == target.Name) is { } user)
            {
                context.Error.WriteLine($"warning: keeping image {target.Name}, because the service {user.Name} uses it");
                _kept.UnionWith(copies.Select(copy => (target.Name, copy.NodeID)));
                continue;
            }

            context.Out.WriteLine($"Removing image {target.Name}");
            foreach (var copy in copies)
            {
                var keepsAnotherTag = copy.RepoTags.Exists(tag => !names.Contains(tag));
                if (!keepsAnotherTag && services.Find(service => IsPinnedTo(service, copy)) is { } pinned)
                {
                    WarnOfKept(target.Name, copy, $"the service {pinned.Name} runs it or can roll back to it");
                }
                else
                {
                    Remove(target.Name, copy);
                }
            }
        }

        WarnOfNewCopies(targets);
        foreach (var node in listed.Missing)
        {
            context.Error.WriteLine($"warning: {node.Node} keeps its images: {node.Reason}");
        }
    }

    private static bool IsPinnedTo(EngineService service, ImageSummary image) =>
        new[] { service.Image, service.PreviousSpec?.TaskTemplate?.ContainerSpec?.Image ?? "" }
            .Any(name => ImageParts.Split(name).Digest == image.Id);

    private static string Normalized(string image) => ImageParts.Split(image) is var parts && parts is { Tag: null, Digest: not null }
        ? $"{parts.FamiliarName}@{parts.Digest}"
        : $"{parts.FamiliarName}:{parts.Tag ?? "latest"}";

    private static List<string> NamesOf(ImageSummary image) => [.. image.RepoTags, .. image.RepoDigests];

    private Gathered<ImageSummary> List()
    {
        var listed = context.Client.Call(ClusterCalls.Images, new());
        var images = listed.Items.ConvertAll(item => Json.Parse(item.ToJsonString()).Read<ImageSummary>());
        return new() { Items = images, Missing = listed.Missing };
    }

    private Target TargetOf(string name, List<ImageSummary> images)
    {
        var deployed = removed.Select(service => service.Stored.Image).Where(image => Normalized(image) == name)
            .Select(image => ImageParts.Split(image).Digest);
        var tagged = images.Where(image => NamesOf(image).Contains(name)).Select(image => image.Id);
        return new(name, [.. deployed, .. tagged]);
    }

    /// <summary>The leader restores a copy that the history of a remaining service needs.</summary>
    private void WarnOfNewCopies(List<Target> targets)
    {
        var images = List().Items;
        foreach (var target in targets)
        {
            foreach (var copy in images.Where(target.Matches))
            {
                WarnOfKept(target.Name, copy, "it has fetched the image again");
            }
        }
    }

    private void WarnOfKept(string name, ImageSummary copy, string reason)
    {
        if (_kept.Add((name, copy.NodeID)))
        {
            context.Error.WriteLine($"warning: {copy.Node} keeps image {name}: {reason}");
        }
    }

    private void Remove(string name, ImageSummary copy)
    {
        var path = ClusterCalls.AtNode(copy.NodeID, $"/images/{(NamesOf(copy).Contains(name) ? name : copy.Id)}");
        while (true)
        {
            try
            {
                context.Client.Delete(path);
                return;
            }
            catch (EngineException error) when (error.Status == 409 && context.Time.GetElapsedTime(_started) < s_containerTimeout)
            {
                Thread.Sleep(s_interval);
            }
            catch (EngineException error) when (error.Status == 409)
            {
                WarnOfKept(name, copy, error.Message);
                return;
            }
            catch (EngineException error) when (error.Status == 404)
            {
                return;
            }
        }
    }

    /// <summary>An image's name, with the digests and IDs that it stands for.</summary>
    private sealed record Target(string Name, HashSet<string?> Pins)
    {
        /// <summary>A node that has fetched an image for a task may know it only by its digest or its ID.</summary>
        public bool Matches(ImageSummary image)
        {
            var digests = NamesOf(image).Select(one => one.Split('@')[^1]).Append(image.Id);
            return NamesOf(image).Contains(Name) || (image.RepoTags.Count == 0 && Pins.Overlaps(digests));
        }
    }
}
