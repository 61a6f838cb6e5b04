using SwarmNet.Grammar.Labels;

namespace SwarmNet.Protocol;

/// <summary>The names of one replica, and from when they resolve. The leader and the nodes must agree on these. Pure.</summary>
internal static class ReplicaNames
{
    /// <summary>The length of a container's short ID, which a kept host name looks like.</summary>
    public const int HostnameLength = 12;

    public const string StackLabel = "com.docker.stack.namespace";

    /// <summary>The name that resolves to one slot's task, such as <c>2.shop_db</c>.</summary>
    public static string OfSlot(string service, ulong slot) => $"{slot}.{service}";

    /// <summary>The alias that is Compose's name of the first container, such as <c>shop-db-1</c>; null if there is none.</summary>
    public static string? FirstAmong(IReadOnlyCollection<string> aliases) => aliases
        .Where(alias => alias.EndsWith("-1", StringComparison.Ordinal))
        .FirstOrDefault(alias => aliases.Any(service => alias.EndsWith($"-{service}-1", StringComparison.Ordinal)));

    /// <summary>Compose's name of another container of the same service.</summary>
    public static string Numbered(string first, ulong slot) => $"{first[..^1]}{slot}";

    /// <summary>The names of a task's slot on a network where its service has these aliases.</summary>
    public static IEnumerable<string> SlotNamesOf(Task task, IReadOnlyCollection<string> aliases)
    {
        if (task.Slot == 0 || task.JobIteration is not null || !(IsOfProject(task) || IsReachedEarly(task)))
        {
            yield break;
        }

        yield return OfSlot(task.ServiceAnnotations.Name, task.Slot);
        if (task.Slot > 1 && FirstAmong(aliases) is { } first)
        {
            yield return Numbered(first, task.Slot);
        }
    }

    /// <summary>Whether the network is one of the task's stack, or any overlay of a service without a stack.</summary>
    public static bool IsOwnNetwork(Task task, Network network)
    {
        var stack = task.ServiceAnnotations?.Labels.GetValueOrDefault(StackLabel);
        return network.Spec is { Ingress: false } spec
            && (stack is null || stack == spec.Annotations?.Labels.GetValueOrDefault(StackLabel));
    }

    public static bool IsShortId(string name) => name.Length == HostnameLength && name.All(char.IsAsciiHexDigitLower);

    /// <summary>
    /// Makes hexadecimal digits fit to begin with a host name. C libraries read a name of only decimal digits as an address, and fail.
    /// </summary>
    public static string NotNumeric(string digits) => digits[..HostnameLength].All(char.IsAsciiDigit) ? $"a{digits[1..]}" : digits;

    /// <summary>The host name that the task's container gets, which may be a template; empty for its short ID.</summary>
    public static string HostnameOf(Task task) =>
        task.Spec?.Container?.Hostname is { Length: > 0 } own ? own : task.Identity?.Hostname ?? "";

    /// <summary>Whether peers on its own networks reach the task before it is healthy.</summary>
    public static bool IsReachedEarly(Task task) => KnownLabels.Reachable.TextIn(task.Spec?.Container?.Labels) is { } asked
        ? asked != "healthy"
        : IsOfProject(task);

    /// <summary>Whether everybody reaches the task, and it keeps running, whatever its health is.</summary>
    public static bool IsAlwaysReached(TaskSpec? spec) => KnownLabels.Reachable.TextIn(spec?.Container?.Labels) == "always";

    /// <summary>Whether its node has announced the task to all its clients.</summary>
    public static bool Serves(Task task) =>
        task.Status?.State == TaskState.Running || (task.Status?.State == TaskState.Starting && IsAlwaysReached(task.Spec));

    public static bool IsOfProject(Task task) => KnownLabels.ProjectGroup.TextIn(task.ServiceAnnotations?.Labels) is not null;
}
