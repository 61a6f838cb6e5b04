using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.StackBackups;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Identities;

namespace SwarmNet.Features.ContainerNames;

/// <summary>
/// Which project owns a container name. Each service that has the name holds it, unless it has yielded it or is a staging copy of a
/// project with that name. So several projects hold one name only if an earlier release has deployed them. Pure.
/// </summary>
internal static class NameOwners
{
    public static string? StatedBy(ServiceSpec? spec) => KnownLabels.ContainerName.TextIn(spec?.Annotations?.Labels);

    public static string StackOf(Service service) => StackState.NameOf(service.Spec) ?? "";

    /// <summary>Its own <c>container_name</c>, and those of other services that equal one of its names like <c>shop-db-1</c>.</summary>
    public static List<string> NamesOf(StoreView view, Service service) =>
    [
        .. view.Services.All.Append(service).Select(one => StatedBy(one.Spec)).OfType<string>().Distinct()
            .Where(name => NamedReplica.Match(service, name) is not null),
    ];

    public static List<Service> Holders(StoreView view, string name) =>
        [.. NamedReplica.Matches(view, name).Select(replica => replica.Service).Where(service => Holds(view, service, name))];

    /// <summary>A holder in another project than the service's; null if there is none. Its own staging copies do not count.</summary>
    public static Service? OtherHolder(StoreView view, Service service, string name) => Holders(view, name)
        .Find(holder => StackOf(holder) != StackOf(service) && BackupRecord.Of(view, StackOf(holder)).CopyOf != StackOf(service));

    /// <summary>The project that has or had this name, if the service belongs to a staging copy of it; otherwise null.</summary>
    public static string? OriginalWith(StoreView view, Service service, string name)
    {
        var record = BackupRecord.Of(view, StackOf(service));
        if (record.CopyOf is null)
        {
            return null;
        }

        // The original may be down, or in another swarm.
        var names = view.Services.All.Where(one => StackOf(one) == record.CopyOf).Select(one => StatedBy(one.Spec))
            .Concat(IdentityRecords.OfStack(view, record.CopyOf).Select(identity => identity.ContainerName))
            .Concat(record.ContainerNames ?? []);
        return names.Contains(name) ? record.CopyOf : null;
    }

    /// <summary>Of the replicas that have a name, those that a command may mean. Several are ambiguous.</summary>
    /// <exception cref="ApiException">The name has no holder, or the user may well mean another project's running service.</exception>
    public static List<NamedReplica> Choose(StoreView view, string name, List<NamedReplica> matches)
    {
        var holders = matches.FindAll(replica => Holds(view, replica.Service, name));
        if (holders.Count == 0 && matches.Count > 0)
        {
            throw Unowned(view, name, matches[0].Service);
        }

        if (holders.DistinctBy(replica => StackOf(replica.Service)).Count() != 1)
        {
            return holders;
        }

        // A restore keeps the services that its archive lacks, also one that is only a later name of an archived service.
        var restored = holders.FindAll(replica => !StopMarks.IsLeftOut(replica.Service));
        holders = restored.Count > 0 ? restored : holders;
        if (holders is [{ Service: var holder }] && !Runs(view, holder) && matches.Find(IsRunningRival) is { Service: var rival })
        {
            throw new ApiException(400, $"container {name} is ambiguous: it belongs to {holder.Spec.Annotations.Name}, which is stopped, "
                + $"and {rival.Spec.Annotations.Name} runs with that name too, "
                + "so use `swarm project` in the folder of the one that you mean");
        }

        return holders;

        bool IsRunningRival(NamedReplica replica) => StackOf(replica.Service) != StackOf(holders[0].Service)
            && OriginalWith(view, replica.Service, name) is null && Runs(view, replica.Service);
    }

    private static bool Holds(StoreView view, Service service, string name) =>
        !service.YieldedNames.Contains(name) && OriginalWith(view, service, name) is null;

    private static bool Runs(StoreView view, Service service) =>
        !service.IsStopped() && view.TasksOfService(service.Id).Any(task => !task.IsFinished());

    private static ApiException Unowned(StoreView view, string name, Service asking)
    {
        var service = asking.Spec.Annotations.Name;
        var cause = OriginalWith(view, asking, name) is { } original
            ? $"it belongs to {original}, and {service} is only a staging copy, so use `swarm project` for that"
            : $"another project had it before {service}, which takes it with its next `swarm up`";
        return new(404, $"No such container: {name}: {cause}");
    }
}
