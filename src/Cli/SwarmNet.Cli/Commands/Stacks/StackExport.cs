using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Plans;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary><c>stack export</c>.</summary>
internal static class StackExport
{
    // What a deployment notes of its files.
    private static readonly string[] s_records =
        [StackPlanner.ReplicasLabel, KnownLabels.StackProtections.Name, KnownLabels.StackSource.Name];

    public static int Run(Invocation invocation)
    {
        var yaml = Running(invocation.Context.Client, invocation.Args[0]).ToYaml();
        invocation.Out.Write(yaml);
        invocation.Context.Flush();

        // Services can be changed in ways that no Compose file says. The swarm itself is asked whether this is such a case.
        var again = ComposeProject.Parse(yaml, new() { Environment = _ => null, OpenFile = _ => null }).ToStack();
        StackPlan plan;
        try
        {
            plan = new StackPlanner(invocation, new("never", Prune: true, ResetScale: true)).Compare(again);
        }
        catch (EngineException refusal) when (refusal.Status == 403)
        {
            invocation.Error.WriteLine(
                "warning: your role may not plan a deployment, so the file was not checked for settings that Compose cannot express");
            return 0;
        }

        foreach (var step in plan.Steps)
        {
            var fields = step.Changes.Select(change => change.Field)
                .Where(field => !s_records.Any(label => field.Contains(label, StringComparison.Ordinal))).ToList();
            if (step.IsCreation || step.IsRemoval || fields.Count > 0)
            {
                invocation.Error.WriteLine(
                    $"warning: deploying this file would {step.Action} {step.Kind} {step.Name}: "
                    + $"Compose cannot say its {string.Join(", ", fields.Distinct().DefaultIfEmpty("name"))}");
            }
        }

        PlanText.Errors(plan.Answer).ToList()
            .ForEach(error => invocation.Error.WriteLine($"warning: deploying this file would be refused: {error}"));
        return 0;
    }

    private static StackSpec Running(EngineClient client, string stack)
    {
        var services = client.ServicesIn(stack).Select(service => service.Spec!).Where(spec => !SpecParts.IsOneOff(spec))
            .OrderBy(spec => spec.Name, StringComparer.Ordinal).ToList();
        Dictionary<string, NetworksCreateParameters> networks = [];
        foreach (var attachment in services.SelectMany(service => service.TaskTemplate?.Networks ?? []))
        {
            var id = attachment.Target!;
            attachment.Target = (networks.GetValueOrDefault(id)
                ?? (networks[id] = client.Get<NetworksCreateParameters>($"/networks/{id}?scope=swarm&requested=true"))).Name;
        }

        foreach (var labels in services.Select(service => service.Labels).Concat(networks.Values.Select(network => network.Labels)))
        {
            Array.ForEach(s_records, label => labels?.Remove(label));
        }

        var used = services.SelectMany(service => service.TaskTemplate?.ContainerSpec?.Configs ?? []).Select(config => config.ConfigName).ToHashSet();
        return services.Count == 0 ? throw new CliException($"nothing found in stack: {stack}") : new StackSpec
        {
            Name = stack,
            Services = services,
            Networks = [.. networks.Values.Where(network => network.Labels?.Contains(new(StackLabels.Namespace, stack)) == true)],
            Configs = [.. client.InStack<SwarmConfig>("/configs", stack).Select(config => config.Spec!)
                .Where(config => used.Contains(config.Name!))],
        };
    }
}
