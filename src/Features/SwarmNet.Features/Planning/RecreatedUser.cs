namespace SwarmNet.Features.Planning;

/// <summary>A service that a plan removes and creates again, because that happens to one of its networks.</summary>
/// <param name="service">As it is.</param>
/// <param name="original">The store that has it.</param>
internal sealed class RecreatedUser(Service service, StoreView original)
{
    public List<Network> Networks { get; } = [];

    /// <summary>Its specification with the names of those networks, whose IDs the draft no longer knows.</summary>
    public ServiceSpec NamedSpec() =>
        Networks.Aggregate(service.Spec, (spec, network) => NetworkRecreation.Retargeted(spec, network.Id, network.Spec.Annotations.Name));

    public IEnumerable<FieldChange> Changes() =>
        Networks.Select(network => new FieldChange($"TaskTemplate.Networks[{network.Spec.Annotations.Name}]", "as it is", "created again"));

    /// <summary>The draft has started all tasks as those of a new service. Those that run now are restarted instead.</summary>
    public TaskForecast Corrected(TaskForecast forecast)
    {
        var running = original.TasksOfService(service.Id).Where(task => task.DesiredState <= TaskState.Running && !task.IsFinished())
            .OrderBy(task => task.Slot).ThenBy(task => task.NodeId, StringComparer.Ordinal)
            .Select(task => $"{service.Spec.Annotations.Name}.{(task.Slot > 0 ? $"{task.Slot}" : task.NodeId)}").Distinct().ToList();
        var restarted = (int)Math.Min(forecast.Start, (ulong)running.Count);
        return forecast with { Start = forecast.Start - (ulong)restarted, Replace = running[..restarted], Stop = running[restarted..] };
    }
}
