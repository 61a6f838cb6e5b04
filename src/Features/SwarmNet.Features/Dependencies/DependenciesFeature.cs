using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Dependencies;

/// <summary>A new service waits for those in its label <c>swarmnet.depends-on</c>.</summary>
internal sealed class DependenciesFeature : ManagerFeature
{
    public override IEnumerable<LabelDefinition> Labels => LabelsStartingWith("depends-on");

    public override IEnumerable<IReconciler> Reconcilers() => [new StartGate()];

    public override void Revise(StoreTransaction transaction, Service service) =>
        service.IsGated |= transaction.View.Services.Get(service.Id) is null && Of(service.Spec).Count > 0;

    /// <summary>Whether a service depends on the named one, also through others.</summary>
    public static bool DependsOn(StoreView view, ServiceSpec spec, string name) => Search(view, spec, name) is not null;

    /// <summary>The dependencies of a stored service. A malformed label, which only an earlier version can have stored, names none.</summary>
    public static IReadOnlyList<ServiceDependency> Of(ServiceSpec spec)
    {
        try
        {
            return Parse(spec);
        }
        catch (FormatException)
        {
            return [];
        }
    }

    /// <summary>Refuses a label that is malformed or closes a cycle.</summary>
    public override void Check(StoreView view, ServiceSpec spec)
    {
        _ = Parse(spec);
        if (FindCycle(view, spec) is { } cycle)
        {
            throw Refuse.Invalid($"the label {ServiceDependency.Label} makes a cycle, in which no service could start first: {string.Join(" -> ", cycle)}");
        }
    }

    private static IReadOnlyList<ServiceDependency> Parse(ServiceSpec spec) =>
        spec.Annotations.Labels.TryGetValue(ServiceDependency.Label, out var text) ? ServiceDependency.Parse(text) : [];

    /// <summary>The shortest way from the service back to itself, found breadth first.</summary>
    private static Stack<string>? FindCycle(StoreView view, ServiceSpec spec)
    {
        var name = spec.Annotations.Name;
        if (Search(view, spec, name) is not { } reachedFrom)
        {
            return null;
        }

        Stack<string> cycle = new([name]);
        do
        {
            cycle.Push(reachedFrom[cycle.Peek()]);
        }
        while (cycle.Peek() != name);

        return cycle;
    }

    /// <summary>Follows dependencies up to a name. Returns each one's dependant on the way; null if none has that name.</summary>
    private static Dictionary<string, string>? Search(StoreView view, ServiceSpec spec, string name)
    {
        Dictionary<string, string> reachedFrom = new(StringComparer.OrdinalIgnoreCase);
        Queue<ServiceSpec> open = new([spec]);
        while (!reachedFrom.ContainsKey(name))
        {
            if (!open.TryDequeue(out var next))
            {
                return null;
            }

            foreach (var dependency in Of(next))
            {
                if (reachedFrom.TryAdd(dependency.Service, next.Annotations.Name) && view.Services.FindByName(dependency.Service) is { } service)
                {
                    open.Enqueue(service.Spec);
                }
            }
        }

        return reachedFrom;
    }
}
