using System.Net;
using Docker.DotNet.Models;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The addresses at which a stack's published ports answer.</summary>
internal static class ProjectAddresses
{
    private const int NodesShown = 3;

    public static void Write(CliContext context, string stack)
    {
        var nodes = context.Client.GetAll<EngineNode>("/nodes").Where(node => node.State == "ready")
            .OrderBy(node => node.Hostname, StringComparer.Ordinal).ToList();
        var floating = context.Client.Get<EngineSwarm>("/swarm").Spec.Labels.ValueOf(KnownLabels.FloatingAddress.Name)
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(one => one.Split('/')[0]).ToList();
        var services = new DeployedProject(context.Client, stack, files: null).Services;
        var isFirewalled = services.Exists(one => one.Stored.Ports.Count > 0)
            && Progress.ClosedPortWarnings.Read(context, new(stack)).Count > 0;
        var verb = isFirewalled ? "is published" : "answers";
        var lines = services.SelectMany(one => Of(one.Stored, verb, one.Tasks.FindAll(Progress.TaskState.IsRunning), nodes, floating))
            .ToList();

        // Others wait for the end of a migration, so that is no news.
        var migrations = services.SelectMany(service => service.Dependencies)
            .Where(dependency => dependency.Condition == Protocol.DependencyCondition.Completed).Select(dependency => dependency.Service);
        foreach (var service in services.Where(one => one.HasEnded && !one.IsStopped).ExceptBy(migrations, service => service.Name))
        {
            lines.Add($"{service.Name} has exited (swarm up {service.Key} runs it again)");
        }

        if (!services.Exists(service => service.Tasks.Exists(ProjectService.HasProcess)))
        {
            lines.Add($"No task of {stack} runs");
        }
        else if (lines.Count == 0 && services.TrueForAll(service => service.Stored.Ports.Count == 0))
        {
            lines.Add($"{stack} runs, and publishes no port");
        }

        lines.ForEach(context.Out.WriteLine);
    }

    private static IEnumerable<string> Of(
        EngineService service, string verb, List<TaskResponse> tasks, List<EngineNode> nodes, List<string> floating)
    {
        foreach (var port in tasks.Count > 0 ? service.Ports : [])
        {
            var everywhere = floating.Concat(nodes.Select(AddressOf)).Select(address => (address, port.Published));
            var onHosts =
                from task in tasks
                from bound in task.Ports
                from node in nodes
                where node.ID == task.NodeId && bound.Target == port.Target
                    && bound.Protocol == port.Protocol
                select (AddressOf(node), bound.Published);
            var places = (port.PublishMode == "host" ? onHosts : everywhere).ToList();
            var scopes = ScopesOf(service, port);
            var shown = (scopes.Count > 0 ? scopes.Select(scope => (scope, places.FirstOrDefault().Item2)) : places).Distinct()
                .Select(one => Spell(one.Item1, one.Item2, port.Protocol ?? "")).ToList();
            var hosts = nodes.IntersectBy(tasks.Select(task => task.NodeId), node => node.ID)
                .Select(node => PrintableWriter.Cell(node.Hostname));
            var holders = port.PublishMode == "host" ? string.Join(", ", hosts) : "each node that has this address";
            var rest = scopes.Count > 0 ? $" of {holders}"
                : shown.Count > NodesShown ? $" and {shown.Count - NodesShown} more" : "";
            var listed = string.Join(", ", scopes.Count > 0 ? shown : shown.Take(NodesShown));
            yield return $"{service.Name} {verb} at {listed}{rest}";
        }
    }

    /// <summary>The addresses that the port is limited to.</summary>
    public static List<string> ScopesOf(EngineService service, PortConfig port)
    {
        var entries = service.Labels.ValueOf(HostIpLabel.Name)
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var asked = service.Spec?.EndpointSpec?.Ports?.Any(one => one.Published == port.Published) == true;
        var config = new PortConfig
        {
            Protocol = port.Protocol,
            TargetPort = port.Target,
            PublishedPort = asked ? port.Published : null,
        };
        var own = entries.Where(entry => HostIpLabel.Names(entry, config)).Select(entry => entry.Split('=')[1]).ToList();
        return own.Count > 0 ? own : [.. entries.Where(entry => !entry.Contains('=', StringComparison.Ordinal))];
    }

    private static string AddressOf(EngineNode node) =>
        IPEndPoint.TryParse(node.ManagerAddress, out var manager) ? manager.Address.ToString() : node.Address;

    private static string Spell(string address, long port, string protocol) =>
        $"{(address.Contains(':', StringComparison.Ordinal) ? $"[{address}]" : address)}:{port}{(protocol == "tcp" ? "" : "/" + protocol)}";
}
