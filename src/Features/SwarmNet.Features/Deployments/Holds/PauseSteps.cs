using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.Deployments;

/// <summary>The writes of one client's pause. Each can be repeated, and changes at most one service to fit into a log entry.</summary>
internal sealed class PauseSteps(string stack, string id)
{
    public StackPause Begin(StoreTransaction transaction, PauseRequest request)
    {
        var state = new StackState(transaction.View, stack);
        if (request.Services.Find(name => state.Find(name) is null) is { } unknown)
        {
            throw new ApiException(404, $"the stack has no service {Wording.Plain(unknown)}");
        }

        var pause = StackPause.Of(transaction.View, stack) ?? new(stack, id, request.Purpose, []);
        var mayTakeOver = request.Purpose == PauseRequest.ForRestore;
        if (StackHolds.Obstacle(transaction.View, stack, id, mayTakeOver) is { } obstacle)
        {
            throw new ApiException(423, $"stack {stack} is paused for {obstacle}") { Code = ErrorCode.PauseTaken };
        }

        pause.Store(transaction);
        return pause;
    }

    /// <summary>Returns whether the pause holds the service. One that is stopped already stays its operator's.</summary>
    public bool Stop(StoreTransaction transaction, string name)
    {
        var (pause, service) = (Intact(transaction.View), transaction.View.Services.FindByName(name));
        if (service is null || service.IsStopped())
        {
            return pause.Holds(service);
        }

        var stopped = Relabel(transaction, service, labels => labels[KnownLabels.Stopped.Name] = "true");
        pause.StoppedAt[service.Id] = StackPause.LastStopOf(stopped);
        pause.Store(transaction);
        return true;
    }

    public StackPause Renew(StoreTransaction transaction)
    {
        var pause = Intact(transaction.View);
        pause.Store(transaction);
        return pause;
    }

    /// <summary>Starts one service, or else removes the pause. Returns whether there is more to do.</summary>
    public bool StartNextOrEnd(StoreTransaction transaction)
    {
        if (Own(transaction.View) is { } pause && StartNext(transaction, pause) is not null)
        {
            return true;
        }

        End(transaction);
        return false;
    }

    /// <summary>Starts one of the services that a pause is to start again. Null if none is left.</summary>
    public static Service? StartNext(StoreTransaction transaction, StackPause pause) =>
        pause.StoppedAt.Keys.Select(transaction.View.Services.Get).FirstOrDefault(pause.Restarts) is { } service
            ? Relabel(transaction, service, labels => labels.Remove(KnownLabels.Stopped.Name))
            : null;

    /// <summary>Removes an intact pause, for a transaction that decides itself what becomes of the services.</summary>
    public StackPause Take(StoreTransaction transaction)
    {
        var pause = Intact(transaction.View);
        pause.Remove(transaction);
        return pause;
    }

    /// <summary>Returns false if the pause no longer holds the service.</summary>
    public bool Start(StoreTransaction transaction, string serviceId)
    {
        if (transaction.View.Services.Get(serviceId) is not { } service || Own(transaction.View)?.Restarts(service) != true)
        {
            return false;
        }

        Relabel(transaction, service, labels => labels.Remove(KnownLabels.Stopped.Name));
        return true;
    }

    /// <summary>Removes the pause, and starts nothing. Returns false if it was gone.</summary>
    public bool End(StoreTransaction transaction)
    {
        var pause = Own(transaction.View);
        pause?.Remove(transaction);
        return pause is not null;
    }

    private static Service Relabel(StoreTransaction transaction, Service service, Action<IDictionary<string, string>> change)
    {
        var spec = service.Spec.Clone();
        change(spec.Annotations.Labels);
        var revised = ControlApi.RevisedService(transaction, service.Id, service.Meta.Version.Index, spec, RollbackMode.None);
        transaction.Update(revised, isSpecified: true);
        return revised;
    }

    private static ApiException Ended(string message) => new(410, message) { Code = ErrorCode.PauseEnded };

    private StackPause? Own(StoreView view) => StackPause.Of(view, stack) is { } pause && pause.Id == id ? pause : null;

    private StackPause Intact(StoreView view)
    {
        if (Own(view) is not { } pause)
        {
            throw Ended("the services were started again, because the leader did not hear from "
                + $"this command for {Wording.Span(PauseRequest.Lease)}: try again");
        }

        return pause.StoppedAt.Keys.Select(view.Services.Get).All(pause.Holds)
            ? pause
            : throw Ended("a paused service was started or removed meanwhile: try again");
    }
}
