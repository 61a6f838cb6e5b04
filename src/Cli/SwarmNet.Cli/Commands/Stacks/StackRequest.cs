using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Features;
using SwarmNet.Cli.Features.Policy;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>What a deployment asks for, as the body of <c>POST /swarm/plan</c>: the files' stack, with what the running one has that files do not say.</summary>
/// <param name="Invocation">For the engine, the registry's credentials, and notes.</param>
/// <param name="ResolveImage"><c>always</c>, <c>changed</c> or <c>never</c>.</param>
/// <param name="Prune">Removes the services that the files no longer have.</param>
/// <param name="ResetScale">Undoes scaling by hand.</param>
internal sealed record StackRequest(Invocation Invocation, string ResolveImage, bool Prune, bool ResetScale)
{
    /// <summary>Of a replicated service: what the files said when it was last deployed. A number that differs from it was set by hand.</summary>
    public const string ReplicasLabel = "swarmnet.stack.replicas";

    private readonly HashSet<string> _unreachable = [];

    public JsonObject Make(StackSpec stack)
    {
        var all = Invocation.Context.Client.Get("/services").Items().Select(service => service.At("Spec")).ToDictionary(spec => spec.Text("Name"));
        bool IsOwn(Json spec) => spec.Text("Labels", StackLabels.Namespace) == stack.Name;
        var protections = new KeptProtections(Invocation.Error.WriteLine);
        var networks = stack.Networks.Count == 0 ? [] : Invocation.Context.Client.Get("/networks").Items();
        foreach (var network in stack.Networks)
        {
            protections.Apply(network, networks.Where(one => one.Text("Name") == network.Name && one.Text("Scope") == "swarm")
                .Select(NetworkUpdate.LabelsOf).FirstOrDefault());
        }

        foreach (var service in stack.Services)
        {
            var running = !all.Remove(service.Name!, out var spec) ? null
                : IsOwn(spec) ? spec.Element.Deserialize(EngineJson.Default.ServiceSpec)
                : throw new CliException($"service {service.Name} exists and is not of the stack {stack.Name}: remove it, or choose another name");
            service.TaskTemplate!.ForceUpdate = running?.TaskTemplate?.ForceUpdate ?? 0;
            KeepScale(service, running);
            protections.Apply(service, running);
            foreach (var feature in running is null || ResetScale ? [] : CliFeature.All)
            {
                feature.KeepInDeploy(Invocation, service, running!);
            }

            Pin(service, running);
        }

        List<string> left = [.. all.Where(service => IsOwn(service.Value)).Select(service => service.Key).Order(StringComparer.Ordinal)];
        if (left.Count > 0 && !Prune)
        {
            Invocation.Error.WriteLine($"Keeping {string.Join(", ", left)}, which the files do not have (--prune removes)");
        }

        return new JsonObject
        {
            ["Networks"] = List(stack.Networks, EngineJson.Default.NetworksCreateParameters),
            ["Secrets"] = List(stack.Secrets, EngineJson.Default.SwarmSecretSpec),
            ["Configs"] = List(stack.Configs, EngineJson.Default.SwarmConfigSpec),
            ["Services"] = List(stack.Services, EngineJson.Default.ServiceSpec),
        }.With("RemoveServices", Prune ? left : []);
    }

    private static JsonArray List<T>(IEnumerable<T> specs, JsonTypeInfo<T> type) => [.. specs.Select(spec => JsonSerializer.SerializeToNode(spec, type))];

    private static string? Label(ServiceSpec? service, string name) => service?.Labels?.TryGetValue(name, out var value) == true ? value : null;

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
            Invocation.Error.WriteLine($"Keeping {service.Name} scaled to {current} (--reset-scale goes back to {mode.Replicas})");
            mode.Replicas = current;
        }
    }

    /// <summary>A registry that does not answer is no reason to restart anything: the digest that runs stays.</summary>
    private void Pin(ServiceSpec service, ServiceSpec? running)
    {
        var task = service.TaskTemplate!;
        var image = task.ContainerSpec!.Image = ImageName.Familiar(ImageName.WithTag(task.ContainerSpec.Image!));
        var platforms = task.Placement!.Platforms;
        var current = running?.TaskTemplate?.ContainerSpec?.Image ?? "";
        var isSame = ImageName.Familiar(current) == image || ImageName.WithoutDigest(current) == image;
        var isAsked = (ResolveImage == "always" || (ResolveImage == "changed" && !isSame)) && !task.ContainerSpec.Labels!.Contains(new(StackLabels.PullPolicy, "never"));
        if (isAsked && !_unreachable.Contains(image) && ImagePin.Pin(Invocation, service) is not null)
        {
            _unreachable.Add(image);
            Invocation.Error.WriteLine($"warning: image {image} could not be accessed on a registry to record its digest: "
                + (isSame && current.Contains('@', StringComparison.Ordinal) ? "the one that runs stays" : "nodes may run different versions of it"));
        }

        if (isSame && task.ContainerSpec.Image == image)
        {
            task.ContainerSpec.Image = current;
            task.Placement.Platforms = current.Contains('@', StringComparison.Ordinal) ? running!.TaskTemplate!.Placement?.Platforms : null;
            service.Labels![StackLabels.Image] = Label(running, StackLabels.Image) ?? image;
        }

        task.Placement.Platforms = platforms ?? task.Placement.Platforms;
    }
}
