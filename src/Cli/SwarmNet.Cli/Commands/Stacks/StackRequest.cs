using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Projects;
using SwarmNet.Cli.Features.OneOffs;
using SwarmNet.Cli.Features.Policy;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>What a deployment asks for, as the body of <c>POST /swarm/plan</c>: the files' stack, with what the running one has that files do not say.</summary>
/// <param name="Invocation">For the engine, the registry's credentials, and notes.</param>
/// <param name="ResolveImage"><c>always</c>, <c>changed</c>, <c>never</c> or <see cref="AsCompose"/>.</param>
/// <param name="Prune">Removes the services that the files no longer have.</param>
/// <param name="ResetScale">Undoes scaling by hand.</param>
internal sealed record StackRequest(Invocation Invocation, string ResolveImage, bool Prune, bool ResetScale)
{
    /// <summary>Of a replicated service: what the files said when it was last deployed. A number that differs from it was set by hand.</summary>
    public const string ReplicasLabel = "swarmnet.stack.replicas";

    /// <summary>A registry's digest stays until the files name another image, but a new image on the manager is an update.</summary>
    public const string AsCompose = "missing";

    private readonly Dictionary<string, EngineException> _failures = [];
    private readonly HashSet<string> _warned = [];
    private readonly LocalImagePins _local = new(Invocation);
    private readonly KeptStops _stops = new(Invocation.Context);
    private ProjectDelivery? _delivery;

    /// <summary>The flag that a note offers for the services that the files lack; null for no such note.</summary>
    public string? PruneFlag { get; init; } = "--prune";

    /// <summary>Services that the files have although the stack may lack them. They are not pruned.</summary>
    public IReadOnlySet<string> Declared { get; init; } = new HashSet<string>();

    public bool StartsStopped { get; init; }

    /// <summary>Whether a tag means what was last built, loaded or pulled on the manager, as it does under Compose.</summary>
    public Func<string, bool> PrefersManager { get; init; } = _ => false;

    /// <summary>Makes the last changes to the specifications.</summary>
    public Action<StackSpec>? Finish { get; init; }

    /// <summary>
    /// Changes the specifications once their images are pinned. It gets a way to tell the user, and returns the plan's
    /// <see cref="StackPlan.Delivery"/>.
    /// </summary>
    public Func<StackSpec, Action<string>, ProjectDelivery>? Complete { get; init; }

    /// <summary>The IDs of the images that were just built, by their familiar names.</summary>
    public IReadOnlyDictionary<string, string> Built { get; init; } = new Dictionary<string, string>();

    /// <summary>Planning writes what the running stack has into the specifications, and a later plan must start from the files.</summary>
    public static StackSpec Copy(StackSpec files) => files with
    {
        Services = Copy(files.Services, EngineJson.Default.ServiceSpec),
        Networks = Copy(files.Networks, EngineJson.Default.NetworksCreateParameters),
    };

    /// <summary>Asks the swarm for a plan. A service that still runs a bare tag is pinned once its tasks are replaced anyway.</summary>
    public StackPlan Plan(StackSpec files)
    {
        var stack = Copy(files);
        var request = Make(stack);
        var answer = PlanCall.Send(Invocation.Context.Client, request);
        if (_stops.Release(answer, stack.Services))
        {
            return Plan(files);
        }

        var restarted = answer.Items("Steps").Where(step => step.Text("Kind") == "service" && step.Text("Action") == "update"
            && step.Items("Tasks", "Replace").Count + step.Items("Warnings").Count(text => text.Text() == "the job runs again") > 0);
        if (_local.PinDeferred(restarted.Select(step => step.Text("Name"))))
        {
            request["Services"] = List(stack.Services, EngineJson.Default.ServiceSpec);
            answer = PlanCall.Send(Invocation.Context.Client, request);
        }

        return new(stack.Name, request, answer) { Again = () => Plan(files), Delivery = _delivery };
    }

    public JsonObject Make(StackSpec stack)
    {
        var all = Invocation.Context.Client.Get("/services").Items().Select(service => service.At("Spec")).ToDictionary(spec => spec.Text("Name"));
        bool IsOwn(Json spec) => spec.Text("Labels", StackLabels.Namespace) == stack.Name;
        var protections = new KeptProtections(Note);
        var networks = stack.Networks.Count == 0 ? [] : Invocation.Context.Client.Get("/networks").Items();
        foreach (var network in stack.Networks)
        {
            protections.Apply(network, networks.Where(one => one.Text("Name") == network.Name && one.Text("Scope") == "swarm")
                .Select(NetworkUpdate.LabelsOf).FirstOrDefault());
        }

        var own = all.Where(service => IsOwn(service.Value))
            .ToDictionary(service => service.Key, service => service.Value.Element.Deserialize(EngineJson.Default.ServiceSpec)!);
        foreach (var service in stack.Services)
        {
            if (all.Remove(service.Name!) && !own.ContainsKey(service.Name!))
            {
                throw new CliException(
                    $"service {service.Name} exists and is not of the stack {stack.Name}: remove it, or choose another name");
            }

            Pin(service, own.GetValueOrDefault(service.Name!));
            StackBuilds.KeepSource(service, own.GetValueOrDefault(service.Name!));
        }

        _delivery = Complete?.Invoke(stack, Note);
        if (Complete is null && own.Values.Any(ProjectDraft.IsOfUp))
        {
            Note($"warning: swarm up has deployed {stack.Name}, and this command neither sends its files nor keeps its data on one node");
        }

        foreach (var service in stack.Services)
        {
            var running = own.GetValueOrDefault(service.Name!);
            service.TaskTemplate!.ForceUpdate = running?.TaskTemplate?.ForceUpdate ?? 0;
            KeepScale(service, running);
            protections.Apply(service, running);
            _stops.Apply(stack.Name, service, StartsStopped ? null : running, ResetScale, Note);
        }

        Finish?.Invoke(stack);
        List<string> left = [.. all.Where(service => IsOwn(service.Value) && !OneOffCommand.IsOneOff(service.Value))
            .Select(service => service.Key).Except(Declared).Order(StringComparer.Ordinal)];
        if (left.Count > 0 && !Prune && PruneFlag is not null)
        {
            Note($"Keeping {string.Join(", ", left)}, which the files do not have ({PruneFlag} removes)");
        }

        List<string> removals = Prune ? [.. left] : [];
        if (Complete is not null)
        {
            PortHandover.CheckOrphans(stack.Services, left.Except(removals).Select(name => own[name]));
            var donors = PortHandover.Donors(stack.Services, own).ToList();
            if (donors.Count > 0 && ManagerLevels.AllHave(Invocation.Context.Client, Protocol.FeatureLevel.Sidecars))
            {
                removals.AddRange(donors);
            }
        }

        var request = new JsonObject
        {
            ["Networks"] = List(stack.Networks, EngineJson.Default.NetworksCreateParameters),
            ["Secrets"] = List(stack.Secrets, EngineJson.Default.SwarmSecretSpec),
            ["Configs"] = List(stack.Configs, EngineJson.Default.SwarmConfigSpec),
            ["Services"] = List(stack.Services, EngineJson.Default.ServiceSpec),
        }.With("RemoveServices", removals);
        return MixedVolumeChoice.IsGiven(Invocation) ? request.With("AcceptMixedVolumesOf", stack.Name) : request;
    }

    private static JsonArray List<T>(IEnumerable<T> specs, JsonTypeInfo<T> type) => [.. specs.Select(spec => JsonSerializer.SerializeToNode(spec, type))];

    private static List<T> Copy<T>(IEnumerable<T> specs, JsonTypeInfo<T> type) =>
        [.. specs.Select(spec => JsonSerializer.SerializeToNode(spec, type).Deserialize(type)!)];

    private static string? Label(ServiceSpec? service, string name) => service?.Labels?.TryGetValue(name, out var value) == true ? value : null;

    private void Note(string text)
    {
        if (_warned.Add(text))
        {
            Invocation.Error.WriteLine(text);
        }
    }

    /// <summary>Whoever changed the number last wins: the files when theirs is new, else the operator.</summary>
    private void KeepScale(ServiceSpec service, ServiceSpec? running)
    {
        if (service.Mode!.Replicated is not { } mode)
        {
            return;
        }

        var before = running is null ? "1" : Label(running, ReplicasLabel);
        var stated = mode.Replicas is { } replicas ? $"{replicas}" : before;
        if (stated is not null)
        {
            service.Labels![ReplicasLabel] = stated;
        }

        mode.Replicas ??= 1;
        if (!ResetScale && stated == before && running?.Mode?.Replicated?.Replicas is { } current && current != mode.Replicas)
        {
            Note($"Keeping {service.Name} scaled to {current} (--reset-scale goes back to {mode.Replicas})");
            mode.Replicas = current;
        }
    }

    /// <summary>A registry that does not answer is no reason to restart anything: the digest that runs stays.</summary>
    private void Pin(ServiceSpec service, ServiceSpec? running)
    {
        var (task, container, before) = (service.TaskTemplate!, service.TaskTemplate!.ContainerSpec!, running?.TaskTemplate?.ContainerSpec);
        var image = container.Image = ImageName.Familiar(ImageName.WithTag(container.Image!));
        var (platforms, current) = (task.Placement!.Platforms, before?.Image ?? "");
        var isSame = ImageName.Familiar(current) == image || ImageName.WithoutDigest(current) == image;
        var isLocal = Built.TryGetValue(image, out var id) ? _local.TryPin(service, running, id)
            : (PrefersManager(image) && _local.TryPin(service, running))
                || (AsksForImage(container, running, isSame) && Resolve(service, running, isSame));

        // An image that could not be pinned again leaves its earlier pin.
        if (isSame && container.Image == image && !(isLocal && current.Contains('@', StringComparison.Ordinal)))
        {
            container.Image = current;
            task.Placement.Platforms = current.Contains('@', StringComparison.Ordinal) ? running!.TaskTemplate!.Placement?.Platforms : null;
            service.Labels![StackLabels.Image] = Label(running, StackLabels.Image) ?? image;
            foreach (var label in new[] { KnownLabels.LocalImage, KnownLabels.BuiltImage }.Where(
                label => label.TextIn(before!.Labels) is not null))
            {
                container.Labels!.TryAdd(label.Name, label.TextIn(before!.Labels)!);
            }
        }

        task.Placement.Platforms = platforms ?? task.Placement.Platforms;
    }

    private bool AsksForImage(ContainerSpec container, ServiceSpec? running, bool isSame) => ResolveImage switch
    {
        "changed" => !isSame,
        AsCompose => !ImagePin.RunsDigestOf(running, container.Image!) || KnownLabels.PullPolicy.TextIn(container.Labels) == "always"
            || (PrefersManager(container.Image!) && WasPulled(container.Image!, running!.TaskTemplate!.ContainerSpec!.Image!)),
        _ => ResolveImage == "always",
    };

    /// <summary>Whether the manager has the registry's current version of a tag, and another one runs.</summary>
    private bool WasPulled(string tag, string current)
    {
        var here = new ManagerBuilder(Invocation.Context, TextWriter.Null, isQuiet: true).Inspect(tag)
            .Items("RepoDigests").ConvertAll(name => ImageParts.Split(name.Text()).Digest);
        if (here.Count == 0 || here.Contains(ImageParts.Split(current).Digest))
        {
            return false;
        }

        var probe = new ServiceSpec { TaskTemplate = new() { ContainerSpec = new() { Image = tag } } };
        if (ImagePin.Pin(Invocation, probe) is null && here.Contains(ImageParts.Split(probe.TaskTemplate.ContainerSpec.Image!).Digest))
        {
            return true;
        }

        Note($"Keeping the version of {tag} that runs, because the registry does not confirm this manager's (--pull always updates)");
        return false;
    }

    /// <summary>Asks the registry, and then the manager's own images. True if the image is one of those.</summary>
    private bool Resolve(ServiceSpec service, ServiceSpec? running, bool isSame)
    {
        var image = service.TaskTemplate!.ContainerSpec!.Image!;
        var runsDigest = ImagePin.RunsDigestOf(running, image);
        if (service.TaskTemplate.ContainerSpec.Labels!.Contains(new(StackLabels.PullPolicy, "never")))
        {
            return !runsDigest && _local.TryPin(service, running, isOfProject: Complete is not null);
        }

        if ((_failures.GetValueOrDefault(image) ?? ImagePin.Pin(Invocation, service)) is not { } failure)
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
            ImagePin.RefuseIfDenied(Invocation, image, failure, "pass --resolve-image changed");
        }

        if (_warned.Add(image))
        {
            var stays = isSame && running!.TaskTemplate!.ContainerSpec!.Image!.Contains('@', StringComparison.Ordinal);
            Invocation.Error.WriteLine($"warning: image {image} could not be accessed on a registry to record its digest: "
                + (stays ? "the one that runs stays" : "nodes may run different versions of it"));
        }

        return runsDigest && Invocation.Flags.Changed("strict") && Invocation.Flags.IsSet("strict")
            ? throw new CliException($"{failure.Message}\nWith --strict, warnings are errors. Nothing was changed.")
            : false;
    }
}
