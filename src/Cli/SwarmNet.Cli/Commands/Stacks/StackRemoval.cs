using Docker.DotNet.Models;
using SwarmNet.Cli.Client;
using SwarmNet.Cli.CommandLine;
using SwarmNet.Cli.Commands.Progress;
using SwarmNet.Cli.Formatting;
using SwarmNet.Grammar.Labels;
using TaskState = SwarmNet.Cli.Commands.Progress.TaskState;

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

    public void RemoveAll(bool waits)
    {
        var count = RemoveEach(_client.ServicesIn(stack));
        var areTasksLeaving = _failures.Count == 0;
        count += RemoveFiles("secret") + RemoveFiles("config");
        if (waits && areTasksLeaving)
        {
            // Before the networks, whose subnets would be given out again while tasks still have them.
            WaitForTasks(_ => true);
        }

        Conclude(count + RemoveEach(Networks()));
    }

    /// <summary>Removes only these services, and waits until their tasks are gone.</summary>
    public void RemoveServices(List<EngineService> services)
    {
        RemoveEach(services);
        ThrowFailures();
        WaitForTasks(task => services.Exists(service => service.ID == task.ServiceId));
        ThrowFailures();
    }

    /// <summary>Removes each group of services when the one before it has stopped, and then what no other service needs.</summary>
    public void RemoveInOrder(List<List<EngineService>> groups, bool waits)
    {
        foreach (var group in groups.Where(group => group.Count > 0))
        {
            RemoveEach(group);
            ThrowFailures();
            if (waits && group != groups[^1])
            {
                var ids = group.ConvertAll(service => service.ID);
                WaitForTasks(task => ids.Contains(task.ServiceId) && !TaskState.IsTerminal(TaskState.Actual(task)));
            }
        }

        var staying = _client.ServicesIn(stack);
        if (waits)
        {
            WaitForTasks(task => !staying.Exists(service => service.ID == task.ServiceId));
        }

        var removed = groups.SelectMany(group => group).ToList();
        var networks = Networks().FindAll(network => staying.Count == 0 || (Uses(removed, network) && !Uses(staying, network)));

        // A rollback of the services that stay may need any secret or config.
        var files = staying.Count == 0 ? RemoveFiles("secret") + RemoveFiles("config") : 0;
        Conclude(removed.Count + staying.Count + files + RemoveEach(networks));

        static bool Uses(List<EngineService> services, NetworkResponse network) =>
            services.SelectMany(service => service.Template.Networks ?? []).Any(one => one.Target == network.ID);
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
    private static IEnumerable<Item> DependantsFirst(List<Item> items)
    {
        while (items.Count > 0)
        {
            var needed = items.Select(item => item.Labels).Where(labels => labels.Has(KnownLabels.ProjectGroup.Name))
                .SelectMany(labels => labels.ValueOf(Protocol.ServiceDependency.Label).Split(',')).Select(entry => entry.Split(':')[0]);
            var next = items.ExceptBy(needed, item => item.Name).DefaultIfEmpty(items[0]).ToList();
            items = [.. items.Except(next)];
            foreach (var item in next)
            {
                yield return item;
            }
        }
    }

    private List<NetworkResponse> Networks() => _client.InStack<NetworkResponse>("/networks", stack);

    private int RemoveFiles(string kind) =>
        RemoveEach(kind, _client.InStack<EngineSecret>($"/{kind}s", stack).ConvertAll(file => new Item(file.ID, file.Name)));

    private int RemoveEach(List<NetworkResponse> networks) => RemoveEach("network", networks.ConvertAll(one => new Item(one.ID, one.Name)));

    private int RemoveEach(List<EngineService> services) =>
        RemoveEach("service", services.ConvertAll(service => new Item(service.ID, service.Name, service.Labels)));

    private int RemoveEach(string kind, List<Item> items)
    {
        foreach (var item in DependantsFirst([.. items.OrderBy(item => item.Name, NaturalOrder.Instance)]))
        {
            context.Out.WriteLine($"Removing {kind} {item.Name}");
            context.Flush();
            var (refusal, isShared) = Remove($"/{kind}s/{item.Id}");
            if (isShared && KeepsSharedNetworks)
            {
                context.Error.WriteLine($"warning: keeping {kind} {item.Name}, because {refusal}");
            }
            else if (refusal is not null)
            {
                _failures.Add($"Failed to remove {kind} {item.Name}: {refusal}");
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
                foreach (var warning in _client.Delete(path).ReadOrNull<ServiceCreateResponse>()?.Warnings ?? [])
                {
                    context.Error.WriteLine(warning);
                }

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
            var task = _client.Get<TaskResponse>($"/tasks/{Query.Escape(taskId)}");
            return task.Spec?.NetworkAttachmentSpec?.ContainerID is { Length: > 0 } id
                ? $"container {GoText.ShortId(id)} on node {_names.Node(task.NodeId)}"
                : null;
        }
        catch (EngineException error) when (error.Status == 404)
        {
            return null;
        }
    }

    private void WaitForTasks(Predicate<TaskResponse> isAwaited)
    {
        var start = context.Time.GetTimestamp();
        for (; _client.TasksIn(stack).FindAll(isAwaited) is { Count: > 0 } tasks; Thread.Sleep(Pause()))
        {
            var up = Convergence.NodesUp(context);
            var leaving = tasks.FindAll(task =>
                task.NodeId.Length == 0 || up.Contains(task.NodeId) || TaskState.IsTerminal(TaskState.Actual(task)));
            if (leaving.Count == 0)
            {
                context.Error.WriteLine($"Tasks of stack {stack} on nodes that are down are stopped when those return: {Nodes(tasks)}");
                return;
            }

            var grace = leaving.Max(task => task.Container.StopGracePeriod ?? TimeSpan.Zero);
            if (context.Time.GetElapsedTime(start) > grace + s_stopPatience)
            {
                _failures.Add($"Tasks have not stopped in time on: {Nodes(leaving)}");
                return;
            }
        }

        // Most tasks stop at once, and each group waits for the one before it.
        int Pause() => (int)Math.Clamp(context.Time.GetElapsedTime(start).TotalMilliseconds / 10, 4, s_interval.TotalMilliseconds);
    }

    private string Nodes(List<TaskResponse> tasks) =>
        string.Join(", ", tasks.Select(task => _names.Node(task.NodeId)).Distinct().Order(NaturalOrder.Instance));

    private sealed record Item(string Id, string Name, IDictionary<string, string>? Labels = null);
}
