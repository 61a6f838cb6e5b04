using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Features.HealthChecks;

/// <summary>Finds health checks that pass although they say little about what a client gets. Pure.</summary>
internal static class CheckWarnings
{
    /// <param name="view">The store.</param>
    /// <param name="service">The service whose running tasks are looked at.</param>
    /// <param name="withPublished">Includes published ports, which nodes report as a problem of their own some seconds later.</param>
    public static IEnumerable<Reason> Of(StoreView view, Service service, bool withPublished)
    {
        var name = service.Spec.Annotations.Name;
        var reports = view.TasksOfService(service.Id).Where(task => task.IsRunnable() && task.Status.State == TaskState.Running)
            .Select(task => task.Status.Listeners).OfType<TaskListeners>().ToList();
        var published = withPublished ? [] : (service.Spec.Endpoint?.Ports ?? []).Select(port => port.TargetPort);
        if (reports.SelectMany(report => report.LoopbackPorts).Except(published).ToList() is { Count: > 0 } ports)
        {
            var text = $"is healthy, but port {Wording.List(ports.Select(port => $"{port}"))} accepts connections only on loopback";
            yield return new(name, text, "if that port is for clients, have the server listen on 0.0.0.0") { IsNote = true };
        }

        if (reports.Exists(report => report.IsCheckRedirected))
        {
            var text = "its health check gets a redirect, which passes even if the application behind it is broken";
            yield return new(name, text, "check a path that answers with 200") { IsNote = true };
        }
    }
}
