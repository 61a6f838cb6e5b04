using Docker.DotNet.Models;
using SwarmNet.Protocol;

namespace SwarmNet.Cli.Commands.Stacks;

/// <summary>
/// Follows a stack's services from the lists and times that it is given. That is the progress of a recorded deployment, which the leader
/// judges, and the judgement of any other wait. Timeouts count from the stack's last progress.
/// </summary>
internal sealed class StackJudge(IEnumerable<string> serviceIds, IReadOnlyCollection<string> changedIds)
{
    private readonly List<ServiceJudge> _services = [.. serviceIds.Select(id => new ServiceJudge(id, changedIds.Contains(id)))];
    private DateTimeOffset? _movedAt;

    /// <summary>Whether a service has completed its rollback, and no other is still being updated.</summary>
    public bool HasRolledBack => _services.Exists(service => service.HasRolledBack) && !_services.Exists(service => service.IsUpdating);

    /// <summary>Whether there is nothing left to wait for.</summary>
    public static bool IsOver(List<Verdict> verdicts) => verdicts.TrueForAll(verdict => verdict.Standing <= Standing.Failed);

    /// <summary>One verdict for each service, in the order of the ids.</summary>
    /// <param name="services">The stack's services, with their <c>ServiceStatus</c>.</param>
    /// <param name="tasks">Those of their tasks that are up to date.</param>
    /// <param name="now">The client's clock.</param>
    public List<Verdict> Step(List<EngineService> services, List<TaskResponse> tasks, DateTimeOffset now)
    {
        var byId = services.ToDictionary(service => service.ID);
        var tasksOf = tasks.ToLookup(task => task.ServiceId);
        var movedAt = _movedAt ?? now;
        foreach (var service in _services)
        {
            movedAt = service.Observe(byId.GetValueOrDefault(service.Id), tasksOf[service.Id], now) ? now : movedAt;
        }

        var known = _services.Select(service => service.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var awaited = tasks.Select(task => ServiceDependency.FromReason(task.Error))
            .Concat(_services.Select(service => service.HeldFor))
            .Where(dependency => dependency?.Condition == DependencyCondition.Completed).Select(dependency => dependency!.Service).ToHashSet(StringComparer.OrdinalIgnoreCase);
        var verdicts = _services.ConvertAll(service => service.Judge(awaited.Contains(service.Name), known, movedAt, now) with { Name = service.Name });
        _movedAt = verdicts.Exists(verdict => verdict.Standing == Standing.Moving) ? now : movedAt;
        return verdicts;
    }
}
