using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Specs;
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

    private List<Json> Nodes => Ask("/nodes").Items();

    /// <summary>Pins a specification's image, or warns why it keeps its tag. False if the image is not one without a registry.</summary>
    /// <param name="spec">Its image has a tag and no digest.</param>
    /// <param name="running">The service as it is; null for a new one.</param>
    /// <param name="builtId">The image's ID, if this command has built it.</param>
    /// <param name="isOfProject">Under <c>swarm up</c>, the pull policy <c>never</c> rules out registries, and not other nodes.</param>
    public bool TryPin(ServiceSpec spec, ServiceSpec? running, string? builtId = null, bool isOfProject = false)
    {
        var (container, before) = (spec.TaskTemplate!.ContainerSpec!, running?.TaskTemplate?.ContainerSpec);
        var (tag, policy) = (ImageName.Familiar(container.Image!), KnownLabels.PullPolicy.TextIn(container.Labels));
        var image = Ask($"/images/{builtId ?? tag}/json");
        var isLocal = IsLocal(image, tag);
        if (!image.Exists && builtId is null && policy != "always" && (policy != "never" || isOfProject))
        {
            image = OnOtherManager(tag) ?? (running is null ? LastDeployed(spec, tag) : null) ?? Json.Absent;
            isLocal = image.Exists;
        }

        if (!image.Exists || (builtId is null && (policy == "always" || !isLocal))
            || !Nodes.Exists(node => node.At("SwarmNet").Exists))
        {
            return false;
        }

        var wanted = new LocalImage(image.Text("Id"), image.Number("Size"));
        var isSameTag = before is not null && ImageName.WithoutDigest(ImageName.Familiar(ImageName.WithTag(before.Image!))) == tag;
        var pinned = isSameTag ? LocalImage.Of(before!.Image, before.Labels) : null;
        container.Labels ??= new Dictionary<string, string>();
        if (pinned is not null && (pinned.Id == wanted.Id || (builtId is null && IsOutdated(tag, image, pinned))))
        {
            Apply(spec, tag, pinned, running!.TaskTemplate!.Placement?.Platforms);
        }
        else if (Obstacle(tag, image, mustAgree: policy == "never" || (builtId is null && pinned is null)) is { } obstacle)
        {
            Warn($"image {tag} is not pinned by its content, so nodes may run different versions of it: {obstacle}");
            container.Labels.Remove(KnownLabels.LocalImage.Name);
            if ((builtId ?? (KnownLabels.BuiltImage.TextIn(before?.Labels) is null ? null : wanted.Id)) is { } id)
            {
                container.Labels[KnownLabels.BuiltImage.Name] = id;
            }
        }
        else if (isSameTag && !before!.Image!.Contains('@', StringComparison.Ordinal))
        {
            PinRunning(spec, tag, image, wanted, isBuilt: builtId is not null);
        }
        else
        {
            Apply(spec, tag, wanted, PlatformsOf(tag, image));
        }

        return true;
    }

    /// <summary>Pins those of the services that were left unpinned only to keep their tasks. True if there was one.</summary>
    public bool PinDeferred(IEnumerable<string> services)
    {
        var pins = services.Select(name => _deferred.GetValueOrDefault(name)).OfType<Action>().ToList();
        pins.ForEach(pin => pin());
        return pins.Count > 0;
    }

    /// <summary>It has the tag, and no registry has given it a digest under that name.</summary>
    private static bool IsLocal(Json image, string tag) => HasTag(image, tag) && !image.Items("RepoDigests")
        .Select(name => ImageParts.Split(name.Text()))
        .Any(name => name.Name == ImageParts.Split(tag).Name && name.Digest != image.Text("Id"));

    private static bool HasTag(Json image, string tag) => image.Items("RepoTags").Exists(name => name.Text() == tag);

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

    private static string NameOf(Json node) => PrintableWriter.Cell(node.Text("Description", "Hostname")).OrNull() ?? node.Text("ID");

    private static bool Runs(Json node, Json image) => node.Text("Description", "Platform", "Architecture") switch
    {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        var other => other,
    } == image.Text("Architecture");

    /// <summary>The newest image without a registry that another manager has under the tag. No worker may choose what runs.</summary>
    private Json? OnOtherManager(string tag)
    {
        var managers = Nodes.FindAll(node => node.At("ManagerStatus").Exists).ConvertAll(node => node.Text("ID"));
        var found = (managers.Count > 1 ? Tagged(tag) : null)?.Where(one => managers.Contains(one.Text("NodeID")) && IsLocal(one, tag));
        return Inspect(found?.MaxBy(one => one.Number("Created")));
    }

    /// <summary>What the stack last ran under a tag that no node has any more. Copies of an image have no tag.</summary>
    private Json? LastDeployed(ServiceSpec spec, string tag)
    {
        if (spec.Labels is null || !spec.Labels.TryGetValue(Compose.StackLabels.Namespace, out var stack))
        {
            return null;
        }

        var pinned = Ask(Stacks.StackTurn.PathOf(stack, "deployments")).Items().SelectMany(record => record.Items("Services"))
            .Select(service => service.Text("Image")).LastOrDefault(image => image.StartsWith(tag + "@", StringComparison.Ordinal));
        if (pinned is null || Tagged(tag) is not [])
        {
            return null;
        }

        var image = Inspect(Ask("/swarmnet/cluster/images").Items("Items").Find(one => one.Text("Id") == ImageParts.Split(pinned).Digest));
        if (image is not null)
        {
            Warn($"no node has the tag {tag}, so the stack gets the image that it last had under that name");
        }

        return image;
    }

    private Json? Inspect(Json? listed) =>
        listed is not null && Ask($"/swarmnet/nodes/{listed.Text("NodeID")}/api/images/{listed.Text("Id")}/json") is { Exists: true } image
            ? image
            : null;

    /// <summary>A service that runs a bare tag is pinned when the tag has moved. Until then, pinning alone must not restart it.</summary>
    private void PinRunning(ServiceSpec spec, string tag, Json image, LocalImage wanted, bool isBuilt)
    {
        var filters = new Filters().Add("label", $"com.docker.swarm.service.name={spec.Name}");
        var all = Ask(filters.AppendTo("/swarmnet/cluster/containers", ("all", "1"))).Items("Items");
        var current = all.FindAll(one => one.Text("State") == "running") is { Count: > 0 } live ? live
            : [.. all.OrderByDescending(one => one.Number("Created")).Take(1)];
        var contents = current.DistinctBy(one => one.Text("ImageID")).ToList();
        if (contents.TrueForAll(one => one.Text("ImageID") == wanted.Id) && (contents.Count > 0 || !isBuilt))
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
            if (contents is [var only]
                && Ask($"/swarmnet/nodes/{only.Text("NodeID")}/api/images/{only.Text("ImageID")}/json") is { Exists: true } old)
            {
                (spec.Labels ??= new Dictionary<string, string>())[KnownLabels.ReplacedImage.Name] =
                    new LocalImage(old.Text("Id"), old.Number("Size")).ToString();
            }
        }
    }

    /// <summary>Why the swarm cannot run the image by its content; null if it can.</summary>
    private string? Obstacle(string tag, Json image, bool mustAgree)
    {
        if (Nodes.FindAll(node => !node.IsTrue("SwarmNet", "OwnEngine")) is { Count: > 0 } unable)
        {
            return $"an earlier release or a Docker Engine runs the containers of {Names(unable.Select(NameOf))}. "
                + "Upgrade there, or use a registry";
        }

        if (!mustAgree)
        {
            return null;
        }

        if (!Nodes.Exists(node => Runs(node, image)))
        {
            return $"it is for {image.Text("Architecture").OrNull() ?? "an unknown architecture"}, which no node is";
        }

        var others = Tagged(tag)?.FindAll(one => one.Text("Id") != image.Text("Id"));
        return others is null ? (Nodes.Count == 1 ? null : "the swarm's --reach does not allow asking what the other nodes have")
            : others.Count == 0 ? null
            : $"it is another image on {Names(others.Select(one => one.Text("Node")))}. "
                + "Remove the tag there, and this manager's is sent to them";
    }

    /// <summary>Another manager has built what runs, and this one's tag is left from before.</summary>
    private bool IsOutdated(string tag, Json image, LocalImage pinned)
    {
        var newer =
            Tagged(tag)?.Find(one => one.Text("Id") == pinned.Id && one.Number("Created") > image.Time("Created").ToUnixTimeSeconds());
        if (newer is not null)
        {
            Warn($"this manager's {tag} is older than the one from {newer.Text("Node")} that runs, which stays");
        }

        return newer is not null;
    }

    /// <summary>Each node's image of that tag; null if the nodes cannot be asked.</summary>
    private List<Json>? Tagged(string tag) =>
        Ask(new Filters().Add("reference", tag).AppendTo("/swarmnet/cluster/images")) is { Exists: true } answer
            ? answer.Items("Items").FindAll(one => HasTag(one, tag))
            : null;

    private List<SwarmPlatform>? PlatformsOf(string tag, Json image)
    {
        if (image.Text("Architecture") is not { Length: > 0 } architecture)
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
