using System.Net;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Projects.Verbs;
using SwarmNet.Cli.Specs;
using SwarmNet.Compose;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Projects;

/// <summary>The addresses at which a stack's published ports answer.</summary>
internal static class ProjectAddresses
{
    private const int NodesShown = 3;

    public static void Write(CliContext context, string stack)
    {
        var nodes = context.Client.Get("/nodes").Items().Where(node => node.Text("Status", "State") == "ready")
            .OrderBy(node => node.Text("Description", "Hostname"), StringComparer.Ordinal).ToList();
        var floating = context.Client.Get("/swarm").Text("Spec", "Labels", KnownLabels.FloatingAddress.Name)
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(one => one.Split('/')[0]).ToList();
        var services = new DeployedProject(context.Client, stack, files: null).Services;
        var lines = services.SelectMany(one => Of(one.Stored, one.Tasks.FindAll(Progress.TaskState.IsRunning), nodes, floating)).ToList();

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
        else if (lines.Count == 0 && services.TrueForAll(service => service.Stored.Items("Endpoint", "Ports").Count == 0))
        {
            lines.Add($"{stack} runs, and publishes no port");
        }

        lines.ForEach(context.Out.WriteLine);
    }

    private static IEnumerable<string> Of(Json service, List<Json> tasks, List<Json> nodes, List<string> floating)
    {
        foreach (var port in tasks.Count > 0 ? service.Items("Endpoint", "Ports") : [])
        {
            var everywhere = floating.Concat(nodes.Select(AddressOf)).Select(address => (address, port.Number("PublishedPort")));
            var onHosts =
                from task in tasks
                from bound in task.Items("Status", "PortStatus", "Ports")
                from node in nodes
                where node.Text("ID") == task.Text("NodeID") && bound.Number("TargetPort") == port.Number("TargetPort")
                    && bound.Text("Protocol") == port.Text("Protocol")
                select (AddressOf(node), bound.Number("PublishedPort"));
            var places = (port.Text("PublishMode") == "host" ? onHosts : everywhere).ToList();
            var scopes = ScopesOf(service, port);
            var shown = (scopes.Count > 0 ? scopes.Select(scope => (scope, places.FirstOrDefault().Item2)) : places).Distinct()
                .Select(one => Spell(one.Item1, one.Item2, port.Text("Protocol"))).ToList();
            var hosts = nodes.IntersectBy(tasks.Select(task => task.Text("NodeID")), node => node.Text("ID"))
                .Select(node => PrintableWriter.Cell(node.Text("Description", "Hostname")));
            var holders = port.Text("PublishMode") == "host" ? string.Join(", ", hosts) : "each node that has this address";
            var rest = scopes.Count > 0 ? $" of {holders}"
                : shown.Count > NodesShown ? $" and {shown.Count - NodesShown} more" : "";
            var listed = string.Join(", ", scopes.Count > 0 ? shown : shown.Take(NodesShown));
            yield return $"{service.Text("Spec", "Name")} answers at {listed}{rest}";
        }
    }

    /// <summary>The addresses that the port is limited to.</summary>
    public static List<string> ScopesOf(Json service, Json port)
    {
        var entries = service.Text("Spec", "Labels", HostIpLabel.Name)
            .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var asked = service.Items("Spec", "EndpointSpec", "Ports")
            .Exists(one => one.Number("PublishedPort") == port.Number("PublishedPort"));
        var config = new Docker.DotNet.Models.PortConfig
        {
            Protocol = port.Text("Protocol"),
            TargetPort = (uint)port.Number("TargetPort"),
            PublishedPort = asked ? (uint)port.Number("PublishedPort") : null,
        };
        var own = entries.Where(entry => HostIpLabel.Names(entry, config)).Select(entry => entry.Split('=')[1]).ToList();
        return own.Count > 0 ? own : [.. entries.Where(entry => !entry.Contains('=', StringComparison.Ordinal))];
    }

    private static string AddressOf(Json node) =>
        IPEndPoint.TryParse(node.Text("ManagerStatus", "Addr"), out var manager) ? manager.Address.ToString() : node.Text("Status", "Addr");

    private static string Spell(string address, long port, string protocol) =>
        $"{(address.Contains(':', StringComparison.Ordinal) ? $"[{address}]" : address)}:{port}{(protocol == "tcp" ? "" : "/" + protocol)}";
}
