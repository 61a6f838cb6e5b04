using System.Runtime.InteropServices;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.EngineApi;
using SwarmNet.Features.Deployments;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;
using LocalImage = SwarmNet.Protocol.LocalImage;

namespace SwarmNet.Cli.Commands;

/// <summary>Pins images that have no registry to the content that the manager has under their tag, for one command.</summary>
internal sealed class LocalImagePins(Invocation invocation)
{
    private const int MaxNames = 4;

    private readonly EngineClient _client = invocation.Context.Client;
    private readonly Dictionary<string, Action> _deferred = [];
    private readonly Dictionary<string, Json> _answers = [];
    private readonly HashSet<string> _warned = [];

    /// <summary>Under <c>swarm up</c>, the pull policy <c>never</c> rules out registries, and not other nodes.</summary>
    public bool IsOfProject { get; init; }

    /// <summary>The command's flag that leaves a tag to each node; null if it has none.</summary>
    public string? Unchecked { get; init; }

    private List<EngineNode> Nodes => field ??= Ask("/nodes").ReadAll<EngineNode>();

    /// <summary>Pins a specification's image, or checks that its tag is enough. False unless a SwarmNet manager has loaded it.</summary>
    /// <param name="spec">Its image has a tag and no digest.</param>
    /// <param name="running">The service as it is; null for a new one.</param>
    /// <param name="builtId">The image's ID, if this command has built it.</param>
    /// <exception cref="CliException">It cannot be pinned, and replicas could run different content.</exception>
    public bool TryPin(ServiceSpec spec, ServiceSpec? running, string? builtId = null)
    {
        var (container, before) = (spec.TaskTemplate!.ContainerSpec!, running?.TaskTemplate?.ContainerSpec);
        var (tag, policy) = (ImageName.Familiar(container.Image!), KnownLabels.PullPolicy.TextIn(container.Labels));
        var mayCopy = policy != "never" || IsOfProject;
        var image = OwnImage(builtId ?? tag);
        var isLocal = image is not null && IsLocal(image, tag);
        if (image is null && builtId is null && policy != "always" && mayCopy)
        {
            image = OnOtherManager(tag) ?? (running is null ? LastDeployed(spec, tag) : null);
            isLocal = image is not null;
        }

        if (image is null || (builtId is null && (policy == "always" || !isLocal)))
        {
            return false;
        }

        if (!Nodes.Exists(node => node.SwarmNet is not null))
        {
            RequireOneContent(spec);
            return false;
        }

        var wanted = new LocalImage(image.Id, image.Size);
        var isSameTag = HasSameTag(running, tag);
        var pinned = isSameTag ? LocalImage.Of(before!.Image, before.Labels) : null;
        container.Labels ??= new Dictionary<string, string>();
        if (pinned is not null && (pinned.Id == wanted.Id || (builtId is null && OutranksManager(tag, image, pinned))))
        {
            Apply(spec, tag, pinned, running!.TaskTemplate!.Placement?.Platforms);
        }
        else if (!CanPin(tag, wanted, mayCopy))
        {
            RequireOneContent(spec, image);
            container.Labels.Remove(KnownLabels.LocalImage.Name);

            // The bare tag does not change with its content, so the label makes new content an update.
            if (builtId is not null || KnownLabels.BuiltImage.TextIn(before?.Labels) is not null || (isSameTag && RunsOther(spec, image)))
            {
                container.Labels[KnownLabels.BuiltImage.Name] = wanted.Id;
            }
        }
        else if (isSameTag && !before!.Image!.Contains('@', StringComparison.Ordinal))
        {
            PinRunning(spec, tag, image, wanted, isBuilt: builtId is not null);
        }
        else
        {
            // A loaded image that fits no node is meant for emulation, unless it replaces one that was bound to a platform.
            var isEmulated = builtId is null && !Nodes.Exists(node => Runs(node, image))
                && running?.TaskTemplate?.Placement?.Platforms is not { Count: > 0 };
            Apply(spec, tag, wanted, isEmulated ? null : PlatformsOf(tag, image));
        }

        return true;
    }

    /// <summary>Whether an image that <see cref="TryPin"/> has left alone needs no registry, because nodes have it already.</summary>
    /// <exception cref="CliException">Replicas could run different content.</exception>
    public bool IsOnNodes(ServiceSpec spec, ServiceSpec? running)
    {
        var (container, before) = (spec.TaskTemplate!.ContainerSpec!, running?.TaskTemplate?.ContainerSpec);
        var tag = ImageName.Familiar(container.Image!);
        if (KnownLabels.PullPolicy.TextIn(container.Labels) == "always")
        {
            return false;
        }

        if (OwnImage(tag) is { } image)
        {
            return IsLocal(image, tag);
        }

        // Copies have no tag, so the pinned content is still the only meaning of a tag that no node has given to another.
        var tagged = Tagged(tag) ?? [];
        if (HasSameTag(running, tag) && LocalImage.Of(before!.Image, before.Labels) is { } pinned)
        {
            return tagged.TrueForAll(one => one.Id == pinned.Id);
        }

        if (!tagged.Exists(one => IsLocal(one, tag)))
        {
            return false;
        }

        RequireOneContent(spec);
        return true;
    }

    /// <summary>Checks that a bare tag means the same on all nodes that may run the service.</summary>
    /// <param name="spec">Its image has a tag and no digest.</param>
    /// <param name="wanted">What the tag must mean; null for the manager's image, or else for whatever the nodes have.</param>
    /// <exception cref="CliException">It does not, or a node cannot be asked.</exception>
    public void RequireOneContent(ServiceSpec spec, ImageDetails? wanted = null)
    {
        var tag = ImageName.Familiar(spec.TaskTemplate!.ContainerSpec!.Image!);
        var nodes = Nodes.Count > 1 ? Nodes.FindAll(node => NodeFilter.MayRun(node, spec)) : [];
        var unknown = nodes.FindAll(node => IsSilent(node, tag) && node.ID != Ask("/info").Read<EngineInfo>().Swarm.NodeID);
        if (unknown.Count > 0)
        {
            throw Refusal($"{Names(unknown.Select(NameOf))} cannot be asked for that tag", "keep the service off those nodes");
        }

        var copies = (Tagged(tag) ?? []).FindAll(one => nodes.Exists(node => node.ID == one.NodeID));
        var image = wanted ?? OwnImage(tag) ?? Inspect(copies.FirstOrDefault());
        if (copies.FindAll(one => !HasContent(one.NodeID, one.Id, image)) is { Count: > 0 } others)
        {
            throw Refusal($"it is another image on {Names(others.Select(one => one.Node))}", "load the same image there");
        }

        CliException Refusal(string cause, string remedy) => new(
            $"replicas could run different versions of {tag}: it cannot be pinned by its content in this swarm, and {cause}\n"
            + $"Nothing was changed. Push the image to a registry, or {remedy}."
            + (Unchecked is null ? "" : $" If you know that all nodes have the same image, pass {Unchecked}."));
    }

    /// <summary>Pins those of the services that were left unpinned only to keep their tasks. True if there was one.</summary>
    public bool PinDeferred(IEnumerable<string> services)
    {
        var pins = services.Select(name => _deferred.GetValueOrDefault(name)).OfType<Action>().ToList();
        pins.ForEach(pin => pin());
        return pins.Count > 0;
    }

    /// <summary>It has the tag, and no registry has given it a digest under that name.</summary>
    private static bool IsLocal(IImage image, string tag) => image.RepoTags.Contains(tag)
        && !image.RepoDigests.Select(ImageParts.Split).Any(name => name.Name == ImageParts.Split(tag).Name && name.Digest != image.Id);

    private static bool HasSameTag(ServiceSpec? running, string tag) => running?.TaskTemplate?.ContainerSpec?.Image is { } image
        && ImageName.WithoutDigest(ImageName.Familiar(ImageName.WithTag(image))) == tag;

    private static void Apply(ServiceSpec spec, string tag, LocalImage pin, IList<SwarmPlatform>? platforms)
    {
        var container = spec.TaskTemplate!.ContainerSpec!;
        container.Image = $"{tag}@{pin.Id}";
        container.Labels![KnownLabels.LocalImage.Name] = pin.ToString();
        container.Labels.Remove(KnownLabels.BuiltImage.Name);
        (spec.TaskTemplate.Placement ??= new()).Platforms = platforms;
    }

    private static string Names(IEnumerable<string> nodes) => nodes.Distinct().Order(StringComparer.Ordinal).ToList() is var all
        && all.Count > MaxNames ? $"{string.Join(", ", all.Take(MaxNames))} and {all.Count - MaxNames} more" : string.Join(", ", all);

    private static string NameOf(EngineNode node) => PrintableWriter.Cell(node.Hostname).OrNull() ?? node.ID;

    private static bool Runs(EngineNode node, ImageDetails image) => node.Architecture switch
    {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        var other => other,
    } == image.Architecture;

    /// <summary>The newest image without a registry that another manager has under the tag. No worker may choose what runs.</summary>
    private ImageDetails? OnOtherManager(string tag)
    {
        var managers = Nodes.FindAll(node => node.IsManager).ConvertAll(node => node.ID);
        var found = (managers.Count > 1 ? Tagged(tag) : null)?.Where(one => managers.Contains(one.NodeID) && IsLocal(one, tag));
        return Inspect(found?.MaxBy(one => one.Created));
    }

    /// <summary>What the stack last ran under a tag that no node has any more. Copies of an image have no tag.</summary>
    private ImageDetails? LastDeployed(ServiceSpec spec, string tag)
    {
        if (spec.Labels is null || !spec.Labels.TryGetValue(Compose.StackLabels.Namespace, out var stack))
        {
            return null;
        }

        var history = Ask(DeploymentCalls.List.PathOf(stack)) is { Exists: true } answer
            ? EngineCalls.Read<List<ListedDeployment>>(DeploymentCalls.List, JsonMarshal.GetRawUtf8Value(answer.Element))
            : [];
        var pinned = history.SelectMany(record => record.Services).Select(service => service.Image)
            .LastOrDefault(image => image.StartsWith(tag + "@", StringComparison.Ordinal));
        if (pinned is null || Tagged(tag) is not [])
        {
            return null;
        }

        var all = Ask(ClusterCalls.Images.PathOf(new())).Read<Gathered<ImageSummary>>().Items;
        var image = Inspect(all.Find(one => one.Id == ImageParts.Split(pinned).Digest));
        if (image is not null)
        {
            Warn($"no node has the tag {tag}, so the stack gets the image that it last had under that name");
        }

        return image;
    }

    private ImageDetails? OwnImage(string name) => Ask($"/images/{name}/json").ReadOrNull<ImageDetails>();

    private ImageDetails? Inspect(ImageSummary? listed) => listed is null ? null : Inspect(listed.NodeID, listed.Id);

    private ImageDetails? Inspect(string nodeId, string id) =>
        Ask(ClusterCalls.AtNode(nodeId, $"/images/{id}/json")).ReadOrNull<ImageDetails>();

    /// <summary>The layers and the settings. Engines differ in which of the empty settings they leave out.</summary>
    private static IEnumerable<string> ContentOf(ImageDetails? image) => image is null ? [] : (image.RootFS.Layers ?? []).Concat(
        from setting in image.Answer.Properties("Config")
        let value = setting.Value.Raw()
        where value is not ("" or "\"\"" or "false" or "[]" or "{}")
        orderby setting.Name
        select $"{setting.Name}={value}");

    /// <summary>A service that runs a bare tag is pinned when the tag has moved. Until then, pinning alone must not restart it.</summary>
    private void PinRunning(ServiceSpec spec, string tag, ImageDetails image, LocalImage wanted, bool isBuilt)
    {
        var contents = ContentsOf(spec);
        var runsWanted = contents.TrueForAll(one => isBuilt ? one.ImageID == wanted.Id : IsOfImage(one, image));

        // A new replica takes what its node has under the bare tag.
        var isUnambiguous = Tagged(tag)?.TrueForAll(one => HasContent(one.NodeID, one.Id, image)) ?? Nodes.Count == 1;
        if (runsWanted && isUnambiguous && (contents.Count > 0 || !isBuilt))
        {
            _deferred[spec.Name!] = Pin;
        }
        else
        {
            Pin();
        }

        void Pin()
        {
            Apply(spec, tag, wanted, spec.TaskTemplate!.Placement?.Platforms ?? PlatformsOf(tag, image));
            if (contents is [var only] && Inspect(only.NodeID, only.ImageID) is { } old)
            {
                (spec.Labels ??= new Dictionary<string, string>())[KnownLabels.ReplacedImage.Name] =
                    new LocalImage(old.Id, old.Size).ToString();
            }
        }
    }

    /// <summary>One container for each image that the service runs. If none runs, it is the latest that has ended.</summary>
    private List<ContainerSummary> ContentsOf(ServiceSpec spec)
    {
        var filters = new Filters().Add("label", $"com.docker.swarm.service.name={spec.Name}");
        var all = Ask(ClusterCalls.Containers.PathOf(new(All: "1", filters.ToJson()))).Read<Gathered<ContainerSummary>>().Items;
        var current = all.FindAll(one => one.State == "running") is { Count: > 0 } live ? live
            : [.. all.OrderByDescending(one => one.Created).Take(1)];
        return [.. current.DistinctBy(one => one.ImageID)];
    }

    private bool RunsOther(ServiceSpec spec, ImageDetails image) => !ContentsOf(spec).TrueForAll(container => IsOfImage(container, image));

    private bool IsOfImage(ContainerSummary container, ImageDetails image) => HasContent(container.NodeID, container.ImageID, image);

    /// <summary>Whether a node's image equals this one. Each import of the same archive has an ID of its own.</summary>
    private bool HasContent(string nodeId, string id, ImageDetails? image) => id == image?.Id
        || (image?.RootFS.Layers?.Count > 0 && ContentOf(Inspect(nodeId, id)).SequenceEqual(ContentOf(image)));

    /// <summary>Whether every node can run the image by its ID, which it must then have or get from another node.</summary>
    private bool CanPin(string tag, LocalImage wanted, bool mayCopy) => Nodes.TrueForAll(node => node.HasOwnEngine)
        && (mayCopy || (Tagged(tag)?.TrueForAll(one => one.Id == wanted.Id) ?? Nodes.Count == 1));

    /// <summary>Whether what runs stays, because it equals this manager's image, or another manager has built it later.</summary>
    private bool OutranksManager(string tag, ImageDetails image, LocalImage pinned)
    {
        if (Tagged(tag)?.Find(one => one.Id == pinned.Id) is not { } runs)
        {
            return false;
        }

        if (HasContent(runs.NodeID, pinned.Id, image))
        {
            return true;
        }

        var isNewer = runs.Created > PrettyTime.Parse(image.Created).ToUnixTimeSeconds();
        if (isNewer)
        {
            Warn($"this manager's {tag} is older than the one from {runs.Node} that runs, which stays");
        }

        return isNewer;
    }

    private Gathered<ImageSummary>? Listing(string tag) =>
        Ask(ClusterCalls.Images.PathOf(new(Filters: new Filters().Add("reference", tag).ToJson())))
            .ReadOrNull<Gathered<ImageSummary>>();

    private bool IsSilent(EngineNode node, string tag) => Listing(tag)?.Missing.Exists(one => one.NodeID == node.ID) ?? true;

    /// <summary>Each node's image of that tag; null if the nodes cannot be asked.</summary>
    private List<ImageSummary>? Tagged(string tag) => Listing(tag)?.Items.FindAll(one => one.RepoTags.Contains(tag));

    private List<SwarmPlatform>? PlatformsOf(string tag, ImageDetails image)
    {
        if (image.Architecture is not { Length: > 0 } architecture)
        {
            return null;
        }

        if (Nodes.FindAll(node => !Runs(node, image)) is { Count: > 0 } foreign)
        {
            Warn($"image {tag} is for {architecture}, so it will not run on {Names(foreign.Select(NameOf))}. "
                + "For several architectures, push a multi-platform image to a registry");
        }

        return [new() { Architecture = architecture == "arm" ? "" : architecture, OS = "linux" }];
    }

    /// <summary>
    /// Absent for what does not exist or is not allowed. Any other failure ends the command: a guess could run old content.
    /// </summary>
    private Json Ask(string path)
    {
        try
        {
            return _answers.GetValueOrDefault(path) ?? (_answers[path] = _client.Get(path));
        }
        catch (EngineException error) when (error.Status is 400 or 403 or 404 or 501)
        {
            return _answers[path] = Json.Absent;
        }
    }

    private void Warn(string text)
    {
        if (_warned.Add(text))
        {
            invocation.Error.WriteLine($"warning: {text}");
        }
    }
}
