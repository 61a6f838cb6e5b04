using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Cli.Commands.Stacks;
using SwarmNet.Compose;
using SwarmNet.Features.Projects;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects.Verbs;

/// <summary>What an <c>up</c> changes beyond the files: restarts, scale, and services that stay stopped. Pure.</summary>
/// <param name="stack">The stack's name.</param>
/// <param name="deployed">Its services before the command.</param>
internal sealed class UpChanges(string stack, List<ProjectService> deployed)
{
    private readonly HashSet<string> _restarted = [];

    /// <summary>Tells which services restart with others; null if none does.</summary>
    public DeployedProject? Project { get; init; }

    /// <summary>The services that get fresh containers in any case.</summary>
    public HashSet<string> Recreated { get; } = [];

    public List<(string Key, ulong Replicas)> Scales { get; init; } = [];

    /// <summary>Whether every service that has exited runs again. Otherwise only a server or a failed one does.</summary>
    public bool StartsAll { get; init; }

    public bool StartsNone { get; init; }

    /// <summary>Whether a service that others depend on may be missing or stopped, unless it is deployed now.</summary>
    public bool SkipsDependencies { get; init; }

    public void Apply(StackSpec wanted)
    {
        foreach (var service in wanted.Services)
        {
            var before = deployed.Find(one => one.Name == service.Name);
            if (StartsNone && before?.IsActive != true)
            {
                service.Labels![KnownLabels.Stopped.Name] = "true";
            }

            if (before is not null && Recreated.Contains(before.Key))
            {
                service.TaskTemplate!.ForceUpdate += ForcedUpdates.Recreation;
            }
            else if (before is not null && (_restarted.Contains(before.Key) || RunsAgain(before, service, wanted)))
            {
                service.TaskTemplate!.ForceUpdate++;
            }

            foreach (var (key, replicas) in Scales.Where(scale => DeployedProject.NameOf(stack, scale.Key) == service.Name))
            {
                (service.Mode!.Replicated ?? throw new CliException($"--scale: {key} is not a replicated service")).Replicas = replicas;
            }

            if (SkipsDependencies && before is null && service.Labels!.TryGetValue(StackLabels.DependsOn, out var text))
            {
                service.Labels[StackLabels.DependsOn] = string.Join(',', text.Split(',').Select(entry => Relaxed(entry, wanted)));
            }
        }
    }

    /// <inheritdoc cref="IProjectRules.RestartDependants"/>
    public bool RestartDependants(StackPlan plan)
    {
        if (Project is null)
        {
            return false;
        }

        var names = plan.ServiceSteps.Where(step => step.IsUpdate && step.ChangesField("TaskTemplate")).Select(step => step.Name);
        var updated = deployed.IntersectBy(names, service => service.Name).Select(service => service.Key).ToList();
        var dependants = JoinedRestarts.Of(Project, updated).Except(updated).ToList();
        _restarted.UnionWith(dependants);
        return dependants.Count > 0;
    }

    private static string Relaxed(string dependency, StackSpec wanted) =>
        dependency.Split(':') is [var name, _] && wanted.Services.All(service => service.Name != name)
            ? $"{dependency}:optional"
            : dependency;

    /// <summary>The leader itself repeats a failed service whose completion another one awaits.</summary>
    private static bool IsAwaited(ServiceSpec service, StackSpec wanted) => wanted.Services.SelectMany(SpecParts.DependenciesOf)
        .Any(dependency => dependency.Service == service.Name && dependency.Condition == Protocol.DependencyCondition.Completed);

    private bool RunsAgain(ProjectService before, ServiceSpec service, StackSpec wanted)
    {
        if (!before.HasEnded || KnownLabels.Stopped.TextIn(service.Labels) is not null)
        {
            return false;
        }

        var isServer = service.EndpointSpec?.Ports?.Count > 0 || SpecParts.ContainerOf(service).Healthcheck is { Test: not ["NONE"] };
        return StartsAll || isServer || (before.HasFailed && !IsAwaited(service, wanted));
    }
}
