using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Compose;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Decides which version of its image each service of a deployment gets.</summary>
internal sealed class StackImagePins(Invocation invocation, StackRequest request, UniqueNotes notes)
{
    private readonly Dictionary<string, EngineException> _failures = [];
    private readonly LocalImagePins _local = new(invocation)
    {
        IsOfProject = request.Project is not null,
        Unchecked = request.Project is null ? "--resolve-image never" : null,
    };

    /// <exception cref="CliException">It is not known which version is requested, or replicas could run different ones.</exception>
    public void Pin(ServiceSpec service, ServiceSpec? running)
    {
        var (task, container, before) = (service.TaskTemplate!, service.TaskTemplate!.ContainerSpec!, running?.TaskTemplate?.ContainerSpec);
        var image = container.Image = ImageName.Familiar(ImageName.WithTag(container.Image!));
        var (platforms, current) = (task.Placement!.Platforms, before?.Image ?? "");
        var isSame = ImageName.Familiar(current) == image || ImageName.WithoutDigest(current) == image;
        var isLocal = request.Built.TryGetValue(image, out var id) ? _local.TryPin(service, running, id)
            : (PrefersManager(image) && _local.TryPin(service, running))
                || (AsksForImage(container, running, isSame) && Resolve(service, running, isSame));

        // An image that was not pinned again keeps its earlier pin.
        if (isSame && container.Image == image && !(isLocal && current.Contains('@', StringComparison.Ordinal)))
        {
            container.Image = current;
            task.Placement.Platforms = current.Contains('@', StringComparison.Ordinal) ? running!.TaskTemplate!.Placement?.Platforms : null;
            service.Labels![StackLabels.Image] = StackPlanner.Label(running, StackLabels.Image) ?? image;
            foreach (var label in new[] { KnownLabels.LocalImage, KnownLabels.BuiltImage }.Where(
                label => label.TextIn(before!.Labels) is not null))
            {
                container.Labels!.TryAdd(label.Name, label.TextIn(before!.Labels)!);
            }
        }

        task.Placement.Platforms = platforms ?? task.Placement.Platforms;
    }

    /// <summary>Pins the services that still run a bare tag, if a plan replaces their tasks anyway. True if there are any.</summary>
    public bool PinRestarted(StackPlan plan) => _local.PinDeferred(
        plan.ServiceSteps.Where(step => step.IsUpdate && (step.Tasks.Replace.Count > 0 || step.JobRunsAgain)).Select(step => step.Name));

    private bool PrefersManager(string tag) => request.PrefersManager || request.ManagerTags.Contains(tag);

    private bool AsksForImage(ContainerSpec container, ServiceSpec? running, bool isSame) => request.ResolveImage switch
    {
        "changed" => !isSame,
        StackRequest.AsCompose => !ImagePin.RunsDigestOf(running, container.Image!)
            || KnownLabels.PullPolicy.TextIn(container.Labels) == "always"
            || (PrefersManager(container.Image!) && WasPulled(container.Image!, running!.TaskTemplate!.ContainerSpec!.Image!)),
        _ => request.ResolveImage == "always",
    };

    /// <summary>Whether the manager has the registry's current version of a tag, and another one runs.</summary>
    private bool WasPulled(string tag, string current)
    {
        var here = PulledDigests(tag);
        if (here.Count == 0 || here.Contains(ImageParts.Split(current).Digest))
        {
            return false;
        }

        var probe = new ServiceSpec { TaskTemplate = new() { ContainerSpec = new() { Image = tag } } };
        var failure = ImagePin.Pin(invocation, probe);
        if (failure is not null && !request.NeverPulls)
        {
            throw ImagePin.LookupError(invocation, tag, failure, "pass --pull never to keep the image that runs");
        }

        if (failure is null && here.Contains(ImageParts.Split(probe.TaskTemplate.ContainerSpec.Image!).Digest))
        {
            return true;
        }

        notes.Write(
            $"Keeping the version of {tag} that runs, because the registry does not confirm this manager's (--pull always updates)");
        return false;
    }

    /// <summary>The digests under which the manager has pulled a tag's image from the tag's repository.</summary>
    private List<string?> PulledDigests(string tag) =>
    [
        .. from name in new ManagerBuilder(invocation.Context, TextWriter.Null, isQuiet: true).Inspect(tag)?.RepoDigests ?? []
           let parts = ImageParts.Split(name)
           where parts.Name == ImageParts.Split(tag).Name && parts.Digest is not null
           select parts.Digest,
    ];

    /// <summary>Asks the registry, and then the manager's own images. True if the image is one of those.</summary>
    private bool Resolve(ServiceSpec service, ServiceSpec? running, bool isSame)
    {
        var container = service.TaskTemplate!.ContainerSpec!;
        var (image, policy) = (container.Image!, KnownLabels.PullPolicy.TextIn(container.Labels));
        var runsDigest = ImagePin.RunsDigestOf(running, image);
        if (policy == "never")
        {
            return !runsDigest && PinWithoutRegistry(service, running);
        }

        if ((_failures.GetValueOrDefault(image) ?? ImagePin.Pin(invocation, service)) is not { } failure)
        {
            return false;
        }

        _failures[image] = failure;
        if (!runsDigest && _local.TryPin(service, running))
        {
            return true;
        }

        if (!runsDigest && _local.IsOnNodes(service, running))
        {
            return false;
        }

        // Without --pull, an unchanged tag means the image that runs. Under project up, a new one means what the manager has pulled.
        var wantsLatest = request.ResolveImage != StackRequest.AsCompose || policy == "always";
        if (!wantsLatest && isSame && !runsDigest)
        {
            return false;
        }

        if (!wantsLatest && PrefersManager(image) && PulledDigests(image) is [var digest, ..])
        {
            container.Image = $"{image}@{digest}";
            return false;
        }

        throw ImagePin.LookupError(invocation, image, failure, OtherWay(policy, isSame));
    }

    private bool PinWithoutRegistry(ServiceSpec service, ServiceSpec? running)
    {
        if (_local.TryPin(service, running))
        {
            return true;
        }

        if (!_local.IsOnNodes(service, running) && !service.TaskTemplate!.ContainerSpec!.Image!.Contains('@', StringComparison.Ordinal))
        {
            _local.RequireOneContent(service);
        }

        return false;
    }

    /// <summary>How this command can do without the registry.</summary>
    private string OtherWay(string? policy, bool isSame)
    {
        if (request.Project is null)
        {
            return "pass --resolve-image changed to keep the images that run"
                + (isSame ? "" : ". This one does not run yet, so it needs --resolve-image never, which leaves the tag to each node");
        }

        if (!isSame)
        {
            return "load the image on a manager";
        }

        return (policy == "always" ? "remove \"pull_policy: always\"" : "leave out --pull") + " to keep the image that runs";
    }
}
