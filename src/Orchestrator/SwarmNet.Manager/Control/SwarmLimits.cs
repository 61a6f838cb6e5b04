using Google.Protobuf;
using SwarmNet.Manager.Store;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Control;

/// <summary>
/// How much a client may have the managers store. Only growth is refused, so an object that an earlier release stored above a limit can
/// still be scaled down and removed. Pure.
/// </summary>
internal static class SwarmLimits
{
    /// <summary>Tasks that one service wants: its replicas, or the completions of a job, which are all kept.</summary>
    public const ulong MaxServiceTasks = 100_000;

    /// <summary>Tasks that all services want together.</summary>
    public const ulong MaxSwarmTasks = 250_000;

    /// <summary>All copies of one service's specification and networks, of which every task holds one.</summary>
    public const ulong MaxServiceTaskBytes = 256 << 20;

    /// <summary>One such copy, which must fit an entry of the log together with the task's status.</summary>
    public const ulong MaxTaskBytes = 1 << 20;

    /// <summary>The specification of a network, a node or the swarm, and the name and labels of a secret or config.</summary>
    public const int MaxSpecBytes = 256 << 10;

    /// <summary>Nodes, services, networks, secrets and configs, each.</summary>
    public const int MaxObjects = 50_000;

    /// <summary>Throws <see cref="ControlException"/> if the change grows past a limit.</summary>
    /// <param name="view">The store with the change in it.</param>
    /// <param name="before">The stored object; null for a new one.</param>
    /// <param name="after">The wanted object; null for a removal.</param>
    public static void CheckChange(StoreView view, IMessage? before, IMessage? after)
    {
        var (kind, count) = after switch
        {
            Service => ("service", view.Services.Count),
            Network => ("network", view.Networks.Count),
            Secret => ("secret", view.Secrets.Count),
            Config => ("config", view.Configs.Count),
            Node => ("node", 0),
            _ => ("swarm", 0),
        };
        if (before is null && count > MaxObjects)
        {
            throw Refuse.Invalid($"a swarm has at most {MaxObjects} {kind}s: remove those that are no longer needed");
        }

        if (SpecBytes(after) is > MaxSpecBytes and var size && size > SpecBytes(before))
        {
            throw Refuse.Invalid($"the {kind}'s labels and options have {size} bytes, and the limit is {MaxSpecBytes}: shorten them");
        }

        if (after is Service service)
        {
            CheckTasks(view, (before as Service)?.Spec, service.Spec);
        }
    }

    /// <summary>The most tasks that the orchestrator makes for a service, whatever number is stored.</summary>
    public static long TaskCeiling(StoreView view, ServiceSpec spec) =>
        (long)Math.Min(MaxServiceTasks, MaxServiceTaskBytes / TaskBytes(view, spec));

    private static void CheckTasks(StoreView view, ServiceSpec? before, ServiceSpec after)
    {
        var (tasks, bytes) = (Tasks(view, after), TaskBytes(view, after));
        var (oldTasks, oldBytes) = before is null ? (0UL, 0UL) : (Tasks(view, before), TaskBytes(view, before));
        if (tasks > MaxServiceTasks && tasks > oldTasks)
        {
            throw Refuse.Invalid($"the service asks for {tasks} tasks, and the limit is {MaxServiceTasks}: lower its replicas");
        }

        if (bytes > MaxTaskBytes && bytes > oldBytes)
        {
            throw Refuse.Invalid($"the service and its networks have {bytes} bytes, and the limit is {MaxTaskBytes}: shorten their labels");
        }

        if (tasks > MaxServiceTaskBytes / bytes && (UInt128)tasks * bytes > (UInt128)oldTasks * oldBytes)
        {
            throw Refuse.Invalid(
                $"{tasks} tasks with a specification of {bytes} bytes each pass the limit of {MaxServiceTaskBytes} bytes for a service: "
                + "lower its replicas, or put what is long into configs");
        }

        if (tasks > oldTasks
            && view.Services.All.Sum(service => (long)Math.Min(Tasks(view, service.Spec), MaxServiceTasks))
                is > (long)MaxSwarmTasks and var all)
        {
            throw Refuse.Invalid($"the swarm's services would ask for {all} tasks, and the limit is {MaxSwarmTasks}: scale some down");
        }
    }

    private static ulong Tasks(StoreView view, ServiceSpec spec) =>
        spec.Replicated?.Replicas ?? spec.ReplicatedJob?.TotalCompletions ?? (ulong)view.Nodes.Count;

    private static ulong TaskBytes(StoreView view, ServiceSpec spec) => (ulong)Math.Max(
        1, spec.CalculateSize() + NetworkRules.Attachments(spec).Sum(attachment => (long)SpecBytes(view.Networks.Get(attachment.Target))));

    private static int SpecBytes(IMessage? value) => value switch
    {
        Network network => network.Spec?.CalculateSize(),
        Node node => node.Spec?.CalculateSize(),
        Cluster cluster => cluster.Spec?.CalculateSize(),
        Secret secret => secret.Spec?.Annotations?.CalculateSize(),
        Config config => config.Spec?.Annotations?.CalculateSize(),
        _ => null,
    } ?? 0;
}
