using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Features.StackBackups;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;
using LocalImage = SwarmNet.Protocol.LocalImage;

namespace SwarmNet.Cli.Commands.StackBackups;

/// <summary>Finds the images of a stack that no registry has, and a node with each.</summary>
internal sealed class BackupImages(EngineClient client, string ownId)
{
    /// <summary>The manifest's entries.</summary>
    public List<ImagePart> Found { get; } = [];

    /// <summary>Why an image cannot be included, by its tag.</summary>
    public Dictionary<string, string> Gaps { get; } = [];

    public List<string> Warnings { get; } = [];

    private HashSet<string> AbleNodes => field ??= [.. client.GetAll<EngineNode>("/nodes")
        .Where(node => node.HasOwnEngine).Select(node => node.ID)];

    private List<ImageSummary> Listed => field ??=
        [.. client.Get<Gathered<ImageSummary>>(ClusterCalls.Images.PathOf(new(All: "1"))).Items
            .OrderByDescending(image => image.NodeID == ownId)];

    public void Add(ServiceSpec spec)
    {
        var container = spec.TaskTemplate?.ContainerSpec ?? new();
        var tag = ImageName.WithoutDigest(ImageName.Familiar(ImageName.WithTag(container.Image ?? "")));
        var pin = LocalImage.Parse(container.Labels.ValueOf(KnownLabels.LocalImage.Name));
        var id = pin?.Id ?? container.Labels.ValueOf(KnownLabels.BuiltImage.Name).OrNull()
            ?? (container.Image?.Contains('@', StringComparison.Ordinal) == true ? null : LocalIdOf(spec.Name!, tag));
        if (id is null || Found.Exists(image => image.ID == id && image.Name == tag))
        {
            return;
        }

        if (Listed.Find(image => image.Id == id && AbleNodes.Contains(image.NodeID)) is not { } copy)
        {
            Gaps[tag] = "the image has no registry, and is on no ready node with SwarmNet's own engine";
            return;
        }

        Found.Add(new() { Name = tag, ID = id, NodeID = copy.NodeID, IsPinned = pin is not null });
    }

    /// <summary>What a bare tag stands for where the service runs; null if that has come from a registry.</summary>
    private string? LocalIdOf(string service, string tag)
    {
        var tasks = client.TasksOf(service);
        var node = tasks.MaxBy(task => (task.State == "running", task.Created))?.NodeID;
        var image = Listed.Where(one => one.RepoTags.Contains(tag)).MaxBy(one => one.NodeID == node);
        if (image is null)
        {
            Warnings.Add($"no node has the image {tag} of {service}, so a restore needs it from a registry");
            return null;
        }

        var isPulled = image.RepoDigests.Select(ImageParts.Split)
            .Any(name => name.Name == ImageParts.Split(tag).Name && name.Digest != image.Id);
        return isPulled ? null : image.Id;
    }
}
