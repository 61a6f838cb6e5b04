using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Formatting;
using SwarmNet.Cli.Specs;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary><c>stack rm</c> or <c>down</c> of one stack. Where it is interrupted, the next one does the rest.</summary>
internal sealed class StackRemoval(CliContext context, string stack)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    // Beyond the tasks' grace period; longer than the default one and the time in which a silent node is found to be down.
    private static readonly TimeSpan s_stopPatience = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan s_networkPatience = TimeSpan.FromSeconds(10);

    private readonly EngineClient _client = context.Client;
    private readonly Names _names = new(context.Client, resolve: true);
    private readonly List<string> _failures = [];

    /// <summary>Whether a network that others still use is only worth a warning, as under Compose.</summary>
    public bool KeepsSharedNetworks { get; init; }

    public static int Run(Invocation invocation)
    {
        foreach (var stack in invocation.Args)
        {
            _ = StackLabel.Checked(stack);
        }

        return Each.Run(invocation, stack =>
        {
            new StackRemoval(invocation.Context, stack).RemoveAll(waits: !invocation.Flags.IsSet("detach"));
            return null;
        });
    }

    private static string NameOf(Json item) => item.At("Spec").Exists ? item.Text("Spec", "Name") : item.Text("Name");

    public void RemoveAll(bool waits)
    {
        var count = RemoveEach("service");
        var areTasksLeaving = _failures.Count == 0;
        count += RemoveEach("secret") + RemoveEach("config");
        if (waits && areTasksLeaving)
        {
            // Before the networks, whose subnets would be given out again while tasks still have them.
            WaitForTasks(_ => true);
        }

        Conclude(count + RemoveEach("network"));
    }

    /// <summary>Removes only these services, and waits until their tasks are gone.</summary>
    public void RemoveServices(List<Json> services)
    {
        RemoveEach("service", services);
        ThrowFailures();
        WaitForTasks(task => services.Exists(service => service.Text("ID") == task.Text("ServiceID")));
        ThrowFailures();
    }

    /// <summary>Removes each group of services when the one before it has stopped, and then what no other service needs.</summary>
    public void RemoveInOrder(List<List<Json>> groups, bool waits)
    {
        foreach (var group in groups.Where(group => group.Count > 0))
        {
            RemoveEach("service", group);
            ThrowFailures();
            if (waits && group != groups[^1])
            {
                var ids = group.ConvertAll(service => service.Text("ID"));
                WaitForTasks(task => ids.Contains(task.Text("ServiceID")) && !TaskState.IsTerminal(TaskState.Actual(task)));
            }
        }

        var staying = StackLabel.List(_client, "/services", stack);
        if (waits)
        {
            WaitForTasks(task => !staying.Exists(service => service.Text("ID") == task.Text("ServiceID")));
        }

        var removed = groups.SelectMany(group => group).ToList();
        var networks = StackLabel.List(_client, "/networks", stack)
            .FindAll(network => staying.Count == 0 || (Uses(removed, network) && !Uses(staying, network)));

        // A rollback of the services that stay may need any secret or config.
        var files = staying.Count == 0 ? RemoveEach("secret") + RemoveEach("config") : 0;
        Conclude(removed.Count + staying.Count + files + RemoveEach("network", networks));

        static bool Uses(List<Json> services, Json network) => services
            .SelectMany(service => service.Items("Spec", "TaskTemplate", "Networks")).Any(one => one.Text("Target") == network.Text("Id"));
    }

    private void Conclude(int found)
    {
        if (found == 0)
        {
            context.Error.WriteLine($"Nothing found in stack: {stack}");
        }

        ThrowFailures();
    }

    private void ThrowFailures()
    {
        if (_failures.Count > 0)
        {
            throw new CliException(string.Join('\n', [.. _failures, $"failed to remove some resources from stack: {stack}"]));
        }
    }

    /// <summary>A project's service that outlived its database would reach another project's on a shared network.</summary>
    private static IEnumerable<Json> DependantsFirst(List<Json> items)
    {
        while (items.Count > 0)
        {
            var needed = items.Select(item => item.At("Spec", "Labels")).Where(labels => labels.At(KnownLabels.ProjectGroup.Name).Exists)
                .SelectMany(labels => labels.Text(Protocol.ServiceDependency.Label).Split(',')).Select(entry => entry.Split(':')[0]);
            var next = items.ExceptBy(needed, NameOf).DefaultIfEmpty(items[0]).ToList();
            items = [.. items.Except(next)];
            foreach (var item in next)
            {
                yield return item;
            }
        }
    }

    private int RemoveEach(string kind) => RemoveEach(kind, StackLabel.List(_client, $"/{kind}s", stack));

    private int RemoveEach(string kind, List<Json> items)
    {
        foreach (var item in DependantsFirst([.. items.OrderBy(NameOf, NaturalOrder.Instance)]))
        {
            context.Out.WriteLine($"Removing {kind} {NameOf(item)}");
            context.Flush();
            var (refusal, isShared) = Remove($"/{kind}s/{item.Text(kind == "network" ? "Id" : "ID")}");
            if (isShared && KeepsSharedNetworks)
            {
                context.Error.WriteLine($"warning: keeping {kind} {NameOf(item)}, because {refusal}");
            }
            else if (refusal is not null)
            {
                _failures.Add($"Failed to remove {kind} {NameOf(item)}: {refusal}");
            }
        }

        return items.Count;
    }

    /// <summary>No refusal when the object is gone, whoever removed it.</summary>
    private (string? Refusal, bool IsShared) Remove(string path)
    {
        for (var start = context.Time.GetTimestamp(); ; Thread.Sleep(s_interval))
        {
            try
            {
                _client.Delete(path);
                return default;
            }
            catch (EngineException error)
            {
                switch (error.Message.Split(' '))
                {
                    case [.., "use", "by", "service", var id]:
                        return ($"it is in use by service {_names.Service(id)}", true);
                    case [.., "use", "by", "task", var id] when AttachedContainer(id) is { } container:
                        return ($"it is in use by {container}", true);
                    case [.., "use", "by", "task", _] when context.Time.GetElapsedTime(start) < s_networkPatience:
                        // No service has the network any more: the leader is about to end the task.
                        continue;
                    default:
                        return error.Status == 404 ? default : (CommandRunner.Describe(error), false);
                }
            }
        }
    }

    private string? AttachedContainer(string taskId)
    {
        try
        {
            var task = _client.Get($"/tasks/{Query.Escape(taskId)}");
            return task.Text("Spec", "NetworkAttachmentSpec", "ContainerID") is { Length: > 0 } id
                ? $"container {GoText.ShortId(id)} on node {_names.Node(task.Text("NodeID"))}"
                : null;
        }
        catch (EngineException error) when (error.Status == 404)
        {
            return null;
        }
    }

    private void WaitForTasks(Predicate<Json> isAwaited)
    {
        var start = context.Time.GetTimestamp();
        for (; StackLabel.List(_client, "/tasks", stack).FindAll(isAwaited) is { Count: > 0 } tasks; Thread.Sleep(Pause()))
        {
            var up = Convergence.NodesUp(context);
            var leaving = tasks.FindAll(task => task.Text("NodeID").Length == 0 || up.Contains(task.Text("NodeID")) || TaskState.IsTerminal(TaskState.Actual(task)));
            if (leaving.Count == 0)
            {
                context.Error.WriteLine($"Tasks of stack {stack} on nodes that are down are stopped when those return: {Nodes(tasks)}");
                return;
            }

            var grace = TimeSpan.FromTicks(leaving.Max(task => task.Number("Spec", "ContainerSpec", "StopGracePeriod")) / 100);
            if (context.Time.GetElapsedTime(start) > grace + s_stopPatience)
            {
                _failures.Add($"Tasks have not stopped in time on: {Nodes(leaving)}");
                return;
            }
        }

        // Most tasks stop at once, and each group waits for the one before it.
        TimeSpan Pause() => context.Time.GetElapsedTime(start).TotalSeconds < 1 ? s_interval / 5 : s_interval;
    }

    private string Nodes(List<Json> tasks) => string.Join(", ", tasks.Select(task => _names.Node(task.Text("NodeID"))).Distinct().Order(NaturalOrder.Instance));
}
