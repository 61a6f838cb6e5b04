using SwarmNet.EngineApi.RemoteAccess;
using SwarmNet.EngineApi.Swarm;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Deployments;
using SwarmNet.Features.Volumes;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Stopping;

/// <summary>One of Docker's <c>stop</c>, <c>start</c> and <c>restart</c>, which the leader applies to a project's service.</summary>
internal sealed class ContainerCommand(ClusterStore store, ControlApi control, INodeClient nodes, CancellationToken token)
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_defaultGrace = TimeSpan.FromSeconds(10);

    /// <summary>Null for the service's own, and negative for no limit.</summary>
    public TimeSpan? Grace { get; init; }

    public int? Signal { get; init; }

    public bool HasStopOptions => Grace is not null || Signal is not null;

    private StoreView View => store.View;

    /// <summary>False if it was stopped already.</summary>
    public async Task<bool> StopAsync(Service service)
    {
        if (service.IsStopped())
        {
            // A backup that has paused it would start it again.
            var (stack, name) = (ServiceStates.ProjectOf(service.Spec.Annotations)!, service.Spec.Annotations.Name);
            await StoreCommand.RunAsync(new ControlApi(store), one => StackHolds.KeepStopped(one, stack, name), token);
        }
        else
        {
            await EndTasksAsync(service, spec => spec.Annotations.Labels[KnownLabels.Stopped.Name] = "true");
        }

        while (ServiceVerbs.Live(View, service).Count > 0)
        {
            await Task.Delay(s_poll, store.Time, token);
            if (View.Services.Get(service.Id)?.IsStopped() == false)
            {
                throw new ApiException(409, $"{service.Spec.Annotations.Name} was started again meanwhile");
            }
        }

        return !service.IsStopped();
    }

    /// <summary>False if it ran already.</summary>
    public async Task<bool> StartAsync(Service named)
    {
        ServiceVerbs.CheckOwner(View, named);
        var services = ServiceVerbs.ToStart(View, named);
        foreach (var service in services)
        {
            await AwaitAsync(_ => ServiceVerbs.AreDependenciesMet(View, service, store.Time.GetUtcNow()));
            var earlier = View.TasksOfService(service.Id).Select(task => task.Id).ToHashSet();
            await ChangeAsync(service, ServiceVerbs.HasEnded(View, service) ? ServiceVerbs.Restart : ServiceVerbs.Start);
            await AwaitAsync(waited => ServiceVerbs.HasStarted(View, service, earlier, waited, store.Time.GetUtcNow()));
        }

        return services.Count > 0;
    }

    public async Task RestartAsync(Service named)
    {
        ServiceVerbs.CheckOwner(View, named);
        foreach (var service in ServiceVerbs.ToRestart(View, named))
        {
            var earlier = View.TasksOfService(service.Id).Select(task => task.Id).ToHashSet();
            await (service.Id == named.Id ? EndTasksAsync(service, ServiceVerbs.Restart) : ChangeAsync(service, ServiceVerbs.Restart));
            await AwaitAsync(waited => ServiceVerbs.HasStarted(View, service, earlier, waited, store.Time.GetUtcNow()));
        }
    }

    /// <summary>The swarm stops a task with its own signal and grace period, so another signal or a longer time must come first.</summary>
    private async Task EndTasksAsync(Service service, Action<ServiceSpec> change)
    {
        var tasks = HasStopOptions ? ServiceVerbs.Live(View, service).FindAll(task => ClusterTasks.ContainerOf(task).Length > 0) : [];
        var own = service.Spec.Task.Container.StopGracePeriod?.ToTimeSpan() ?? s_defaultGrace;
        var isShorter = Grace >= TimeSpan.Zero && Grace <= own && Signal is null;
        await Task.WhenAll(isShorter ? [] : tasks.ConvertAll(StopContainerAsync));
        await ChangeAsync(service, change);
        await Task.WhenAll(isShorter ? tasks.ConvertAll(StopContainerAsync) : []);
    }

    private async Task StopContainerAsync(SwarmTask task)
    {
        var seconds = Grace < TimeSpan.Zero ? -1 : (long?)Grace?.TotalSeconds;
        var target = $"http://node/containers/{ClusterTasks.ContainerOf(task)}/stop?t={seconds}&signal={Signal}";
        using var stop = new HttpRequestMessage(HttpMethod.Post, target);
        try
        {
            await nodes.SendAsync(task.NodeId, stop, (_, _) => Task.CompletedTask, token);
        }
        catch (ApiException error) when (error.Status == 404)
        {
            // It has ended, and was removed.
        }
    }

    private Task<Service> ChangeAsync(Service service, Action<ServiceSpec> change) => control.WriteAsync(
        transaction =>
        {
            var current = ObjectLookup.Service(transaction.View, service.Id);
            var spec = current.Spec.Clone();
            change(spec);
            var changed = ControlApi.RevisedService(transaction, current.Id, current.Meta.Version.Index, spec, RollbackMode.None);
            transaction.Update(changed, isSpecified: true);
            return changed;
        },
        token);

    private async Task AwaitAsync(Func<TimeSpan, bool> isDone)
    {
        for (var start = store.Time.GetTimestamp(); !isDone(store.Time.GetElapsedTime(start)); await Task.Delay(s_poll, store.Time, token))
        {
            if (store.Time.GetElapsedTime(start) > ServiceVerbs.LongestWait)
            {
                throw new ApiException(504, $"it has not started within {Wording.Span(ServiceVerbs.LongestWait)}: see `swarm why`");
            }
        }
    }
}
