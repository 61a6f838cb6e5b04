using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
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

    public static void CheckRole(EngineClient client)
    {
        if (client.Get("/swarmnet/whoami").Text("Role") != "admin")
        {
            throw new CliException("--rmi needs the role admin, because all stacks share the images: leave it out\nNothing was changed.");
        }
    }

    public void Remove(IEnumerable<string> images)
    {
        var (listed, services) = (context.Client.Get("/swarmnet/cluster/images"), context.Client.Get("/services").Items());
        foreach (var name in images.Select(Normalized).Distinct())
        {
            var copies = CopiesOf(name, listed.Items("Items"));
            if (copies.Count == 0)
            {
                continue;
            }

            // A service may need it on any node, and no registry may have it.
            if (services.Find(service => Normalized(ImageOf(service)) == name) is { } user)
            {
                context.Error.WriteLine($"warning: keeping image {name}, because the service {user.Text("Spec", "Name")} uses it");
                continue;
            }

            context.Out.WriteLine($"Removing image {name}");
            copies.ForEach(copy => Remove(name, copy));
        }

        foreach (var node in listed.Items("Missing"))
        {
            context.Error.WriteLine($"warning: {node.Text("Node")} keeps its images: {node.Text("Reason")}");
        }
    }

    private static string ImageOf(Json service) => service.Text("Spec", "TaskTemplate", "ContainerSpec", "Image");

    private static string Normalized(string image) => ImageParts.Split(image) is var parts && parts is { Tag: null, Digest: not null }
        ? $"{parts.FamiliarName}@{parts.Digest}"
        : $"{parts.FamiliarName}:{parts.Tag ?? "latest"}";

    private static List<string> NamesOf(Json image) =>
        [.. image.Items("RepoTags").Concat(image.Items("RepoDigests")).Select(name => name.Text())];

    /// <summary>A node that has fetched an image for a task may know it only by its digest or its ID.</summary>
    private List<Json> CopiesOf(string name, List<Json> images)
    {
        var pins = removed.Select(service => ImageOf(service.Stored)).Where(image => Normalized(image) == name)
            .Select(image => ImageParts.Split(image).Digest)
            .Concat(images.Where(image => NamesOf(image).Contains(name)).Select(image => image.Text("Id"))).ToHashSet();
        return images.FindAll(image => NamesOf(image).Contains(name) || (image.Items("RepoTags").Count == 0
            && pins.Overlaps(NamesOf(image).Select(one => one.Split('@')[^1]).Append(image.Text("Id")))));
    }

    private void Remove(string name, Json copy)
    {
        var path = $"/swarmnet/nodes/{copy.Text("NodeID")}/api/images/{(NamesOf(copy).Contains(name) ? name : copy.Text("Id"))}";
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
                context.Error.WriteLine($"warning: {copy.Text("Node")} keeps image {name}: {error.Message}");
                return;
            }
            catch (EngineException error) when (error.Status == 404)
            {
                return;
            }
        }
    }
}
