using SwarmNet.Cli.Formatting;

namespace SwarmNet.Cli.Top;

/// <summary>One of the screen's three lists.</summary>
/// <param name="Type">What it lists, as <c>swarm why --type</c> says it.</param>
/// <param name="Titles">Of the columns.</param>
/// <param name="Keys">What the last line offers.</param>
/// <param name="Rows">All, in no order, at a time.</param>
internal sealed record TopTable(string Type, string[] Titles, string Keys, Func<LiveSwarm, DateTimeOffset, IEnumerable<TopRow>> Rows)
{
    public static TopTable Services { get; } = new(
        "service",
        ["SERVICE", "TASKS", "MODE", "IMAGE", "PORTS", "UPDATE"],
        "enter tasks  w why  l logs  e shell  u usage  s scale",
        (swarm, _) => swarm.Services.Values.Select(service => new TopRow(
            service,
            [
                service.Name,
                $"{service.Running}/{service.Desired}{(service.Completed is > 0 and var done ? $", {done} done" : "")}",
                service.Mode, service.Image, string.Join(' ', service.Ports), service.Update,
            ])));

    public static TopTable Nodes { get; } = new(
        "node",
        ["NODE", "STATE", "TASKS", "ROLE", "AVAILABILITY", "ADDRESS", "CPUS", "MEMORY"],
        "enter tasks  w why  d drain  a activate  D doctor",
        (swarm, _) =>
        {
            var tasks = swarm.Tasks.Values.CountBy(task => task.Node).ToDictionary();
            return swarm.Nodes.Values.Select(node => new TopRow(
                node,
                [
                    node.Name, node.State, $"{tasks.GetValueOrDefault(node.ID)}", node.Role, node.Availability, node.Addr,
                    $"{node.NanoCPUs / 1_000_000_000}", Humanize.BinarySize(node.MemoryBytes),
                ]));
        });

    public static TopTable Tasks { get; } = new(
        "task",
        ["TASK", "STATE", "NODE", "AGE", "ID"],
        "esc back  w why  l logs  e shell  u usage",
        (swarm, now) => swarm.Tasks.Values.Select(task => new TopRow(
            task,
            [
                $"{swarm.NameOf(task.Service)}.{(task.Slot is > 0 and var slot ? $"{slot}" : swarm.NameOf(task.Node))}",
                task.State, swarm.NameOf(task.Node), Humanize.Duration(now - task.Since), task.ID,
            ])));

    public static TopTable[] All { get; } = [Services, Nodes, Tasks];
}
