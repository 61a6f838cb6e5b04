using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Compose;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>Decides which version of its image each service of a deployment gets.</summary>
internal sealed class StackImagePins(Invocation invocation, StackRequest request, UniqueNotes notes)
{
    private readonly Dictionary<string, EngineException> _failures = [];
    private readonly HashSet<string> _warned = [];
    private readonly LocalImagePins _local = new(invocation);

    /// <summary>A registry that does not answer is no reason to restart anything: the digest that runs stays.</summary>
    public void Pin(ServiceSpec service, ServiceSpec? running)
    {
        var (task, container, before) = (service.TaskTemplate!, service.TaskTemplate!.ContainerSpec!, running?.TaskTemplate?.ContainerSpec);
        var image = container.Image = ImageName.Familiar(ImageName.WithTag(container.Image!));
        var (platforms, current) = (task.Placement!.Platforms, before?.Image ?? "");
        var isSame = ImageName.Familiar(current) == image || ImageName.WithoutDigest(current) == image;
        var isLocal = request.Built.TryGetValue(image, out var id) ? _local.TryPin(service, running, id)
            : (PrefersManager(image) && _local.TryPin(service, running))
                || (AsksForImage(container, running, isSame) && Resolve(service, running, isSame));

        // An image that could not be pinned again leaves its earlier pin.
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
        plan.ServiceSteps.Where(step => step.IsUpdate && (step.ReplacesTasks || step.JobRunsAgain)).Select(step => step.Name));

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
        var here = new ManagerBuilder(invocation.Context, TextWriter.Null, isQuiet: true).Inspect(tag)
            .Items("RepoDigests").ConvertAll(name => ImageParts.Split(name.Text()).Digest);
        if (here.Count == 0 || here.Contains(ImageParts.Split(current).Digest))
        {
            return false;
        }

        var probe = new ServiceSpec { TaskTemplate = new() { ContainerSpec = new() { Image = tag } } };
        if (ImagePin.Pin(invocation, probe) is null && here.Contains(ImageParts.Split(probe.TaskTemplate.ContainerSpec.Image!).Digest))
        {
            return true;
        }

        notes.Write(
            $"Keeping the version of {tag} that runs, because the registry does not confirm this manager's (--pull always updates)");
        return false;
    }

    /// <summary>Asks the registry, and then the manager's own images. True if the image is one of those.</summary>
    private bool Resolve(ServiceSpec service, ServiceSpec? running, bool isSame)
    {
        var image = service.TaskTemplate!.ContainerSpec!.Image!;
        var runsDigest = ImagePin.RunsDigestOf(running, image);
        if (service.TaskTemplate.ContainerSpec.Labels!.Contains(new(StackLabels.PullPolicy, "never")))
        {
            return !runsDigest && _local.TryPin(service, running, isOfProject: request.Project is not null);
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

        if (runsDigest)
        {
            ImagePin.RefuseIfDenied(invocation, image, failure, "pass --resolve-image changed");
        }

        if (_warned.Add(image))
        {
            var stays = isSame && running!.TaskTemplate!.ContainerSpec!.Image!.Contains('@', StringComparison.Ordinal);
            invocation.Error.WriteLine($"warning: image {image} could not be accessed on a registry to record its digest: "
                + (stays ? "the one that runs stays" : "nodes may run different versions of it"));
        }

        return runsDigest && invocation.Flags.Changed("strict") && invocation.Flags.IsSet("strict")
            ? throw new CliException($"{failure.Message}\nWith --strict, warnings are errors. Nothing was changed.")
            : false;
    }
}
