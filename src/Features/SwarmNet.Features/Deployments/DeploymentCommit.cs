using Google.Protobuf.WellKnownTypes;
using State = SwarmNet.Protocol.UpdateStatus.Types.UpdateState;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Planning;
using SwarmNet.Grammar.Labels;
using SwarmNet.Manager.Files;

namespace SwarmNet.Features.Deployments;

/// <summary>Writes the services and the record of one deployment into a transaction.</summary>
/// <param name="transaction">Is written to.</param>
/// <param name="control">Checks each service as it would for a request of its own.</param>
/// <param name="stack">The stack before the deployment.</param>
/// <param name="order">What is asked for.</param>
internal sealed class DeploymentCommit(StoreTransaction transaction, ControlApi control, StackState stack, DeploymentOrder order)
{
    private readonly List<(string Name, string Id, string Action)> _steps = [];
    private readonly List<string> _notes = [.. order.Notes];

    private bool IsRollback => order.RollbackTo > 0;

    /// <exception cref="ApiException">409 to wait and plan again, 412 if it was overtaken, and 413 if it is too large.</exception>
    public DeploymentResult Run(string author, DeploymentTurn turn)
    {
        List<string> changed = [.. order.Removals, .. order.Recreated, .. order.Services.Where(IsChange).Select(service => service.Name)];
        if ((HoldAgainst(changed, turn) ?? WorkAgainst(changed, turn)) is { } obstacle)
        {
            throw PlanAgain($"stack {stack.Name} is waiting for {obstacle}");
        }

        if (order.Basis is { } basis && basis != (stack.Latest?.Number ?? 0))
        {
            throw PlanAgain($"stack {stack.Name} was deployed again since this deployment was planned");
        }

        if (order.Pause is { } pause)
        {
            new PauseSteps(stack.Name, pause).Take(transaction);
        }

        // If it has replaced a volume, its record stays until the user has chosen.
        if (changed.Count > 0 && RestoreRecord.Abandoned(stack.View, stack.Name) is { } restore
            && GivenUpRestores.Of(stack.View, restore) is null)
        {
            _notes.Add($"warning: {restore.WarnOfMixedData()}");
            restore.Remove(transaction);
        }

        foreach (var name in order.Removals)
        {
            var service = stack.Find(name) ?? throw Outdated(name);
            transaction.Remove(service);
            Note(service, after: null, "remove");
        }

        var services = order.Services.Select(service => order.Recreated.Contains(service.Name) ? RemoveFirst(service) : service).ToList();
        foreach (var network in order.RecreatedNetworks)
        {
            services = Recreate(network, services);
        }

        foreach (var service in services)
        {
            if (order.Rotation is { } rotation)
            {
                Rotate(service, rotation.Id);
            }
            else
            {
                Apply(service);
            }

            CheckSize();
        }

        RefuseSkippedMigrations();
        foreach (var hook in stack.View.Features.OfType<IDeploymentHook>())
        {
            hook.Complete(transaction, stack, order);
        }

        var record = new DeploymentRecord
        {
            Author = Wording.Plain(author),
            RollbackTo = order.RollbackTo,
            RestoredFrom = order.RestoredFrom,
            Rotation = order.Rotation,
            Project = ProjectRecords.WithAbsent(order.Project, stack, transaction.View),
            IsUnconfirmed = order.IsUnconfirmed,
            RequestedAt = turn.RequestedAt.ToTimestamp(),
        };
        var isNewVersion = changed.Except(order.Services.Where(IsRestart).Select(service => service.Name)).Any();
        record = DeploymentHistory.Add(transaction, stack, record, order, isNewVersion, turn.Waits, _notes);
        CheckSize();
        return new(record, _steps, _notes, order.RollbackTo);
    }

    private static ApiException PlanAgain(string message) => new(409, message) { Code = ErrorCode.PlanOutdated };

    private static ApiException Outdated(string name) => PlanAgain($"service {name} has changed since the deployment was planned");

    /// <summary>If the new version fails, the service returns to the last one that has served, not to one that was superseded.</summary>
    private static void KeepWayBack(Service before, Service service)
    {
        // That version has a secret or config which a rotation has replaced.
        if (before.NewlyRotated().Any())
        {
            return;
        }

        if (before is { JobStatus: null, PreviousSpec: not null, UpdateStatus.State: State.UpdateUpdating or State.UpdatePaused }
            && !service.IsStopped() && KnownLabels.Stopped.TextIn(before.Spec.Annotations.Labels) is null)
        {
            (service.PreviousSpec, service.PreviousSpecVersion) = (before.PreviousSpec.Clone(), before.PreviousSpecVersion);
        }
    }

    /// <summary>A record that changes no service need not wait for a pause, and a restore waits for nothing.</summary>
    private string? HoldAgainst(List<string> changed, DeploymentTurn turn) =>
        order.RestoredFrom is null ? turn.Hold(stack, order.Pause, ignoresPause: changed.Count == 0) : null;

    /// <summary>A pause comes after the wait for a rollout, and the stops of its services look like that rollout's progress.</summary>
    private string? WorkAgainst(List<string> changed, DeploymentTurn turn)
    {
        var waits = order.Pause is not null && turn.Waits == TurnWait.Rollout ? TurnWait.Migrations : turn.Waits;
        return (turn with { Waits = waits }).Obstacle(stack, changed, transaction.Now.ToDateTimeOffset());
    }

    /// <summary>Whether it changes more than a service's credentials, or runs a job again.</summary>
    private bool IsChange(ServiceOrder wanted)
    {
        if (wanted.Spec is null)
        {
            return false;
        }

        if (stack.Find(wanted.Name) is not { } stored || !DeploymentHistory.AreEqual(stored.Spec, wanted.Spec))
        {
            return true;
        }

        return stored is { JobStatus: not null, Runs: null }
            || AwaitedJobs.HasFailed(stack.View, stored, transaction.Now.ToDateTimeOffset());
    }

    /// <summary>Whether a project's service is only started or restarted, which is nothing that a rollback could undo.</summary>
    private bool IsRestart(ServiceOrder wanted)
    {
        if (order.Project is null || IsRollback || order.Rotation is not null || order.Recreated.Contains(wanted.Name)
            || wanted.Spec is null || stack.Find(wanted.Name) is not { JobStatus: null } stored)
        {
            return false;
        }

        var restarted = stored.Spec.Clone();
        restarted.Task.ForceUpdate = wanted.Spec.Task.ForceUpdate;
        restarted.Annotations.Labels.Remove(KnownLabels.Stopped.Name);
        return DeploymentHistory.AreEqual(restarted, wanted.Spec);
    }

    private bool IsStoppedByHand(Service service) => service.IsStopped()
        && !StackHolds.IsPaused(stack.View, service) && !StopMarks.IsLeftFinished(service) && !StopMarks.IsLeftOut(service);

    /// <summary>Removes a service, and returns the order that creates it again.</summary>
    private ServiceOrder RemoveFirst(ServiceOrder wanted)
    {
        var stored = stack.Find(wanted.Name) ?? throw Outdated(wanted.Name);
        if (!order.Removals.Contains(wanted.Name))
        {
            transaction.Remove(stored);
        }

        var spec = (wanted.Spec ?? stored.Spec).Clone();
        if (order.RestoredFrom is null && !IsStoppedByHand(stored))
        {
            spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name);
        }

        return new(wanted.Name, Version: 0, spec);
    }

    /// <summary>The network's services are removed by now, and their tasks have stopped during the client's pause.</summary>
    /// <returns>The services with the new network's ID in place of the old one.</returns>
    private List<ServiceOrder> Recreate(NetworkSpec wanted, List<ServiceOrder> services)
    {
        var name = wanted.Annotations.Name;
        var old = stack.View.Networks.FindByName(name) ?? throw PlanAgain($"network {name} was removed since the deployment was planned");
        if (NetworkRecreation.StackOf(old.Spec) != stack.Name || NetworkRecreation.StackOf(wanted) != stack.Name || old.Spec.Ingress)
        {
            throw new ApiException(400, $"network {name} is not of the stack {stack.Name} (label {StoreView.StackLabel})");
        }

        NetworkRecreation.CheckUsers(stack.View, old, user => transaction.View.Services.FindByName(user) is null);
        if (NetworkRecreation.LiveTasks(stack.View, old).Any())
        {
            throw PlanAgain($"network {name} still has tasks that run");
        }

        var spec = NetworkRecreation.WithoutRemovedLabels(wanted);
        NetworkValidator.Check(spec);
        transaction.Remove(old);
        var created = control.NewNetwork(transaction, spec);
        transaction.Create(created);
        _notes.Add($"Recreating network {name}");
        return services.ConvertAll(service =>
            service.Spec is null ? service : service with { Spec = NetworkRecreation.Retargeted(service.Spec, old.Id, created.Id) });
    }

    private void Apply(ServiceOrder wanted)
    {
        var stored = transaction.View.Services.FindByName(wanted.Name);
        if (new[] { stored?.Spec, wanted.Spec }.Any(spec => spec is not null && StackState.NameOf(spec) != stack.Name))
        {
            throw new ApiException(400, $"service {wanted.Name} is not of the stack {stack.Name} (label {StoreView.StackLabel})");
        }

        if (stored is null ? wanted.Version > 0 || wanted.Spec is null : wanted.Version < StoreObject.SpecVersion(stored))
        {
            throw Outdated(wanted.Name);
        }

        // Sending the same version again resumes its update.
        if (wanted.Spec is null && new DeploymentJudge(stack, transaction.Now.ToDateTimeOffset()).HasRecovered(stored!))
        {
            wanted = wanted with { Spec = stored!.Spec.Clone() };
        }

        if (stored is null)
        {
            var created = control.NewService(transaction, wanted.Spec!);

            // A rollback runs no job that the service could wait for.
            created.IsGated &= !IsRollback;
            if (order.Finished.Contains(wanted.Name))
            {
                created.History[^1].Fields.Add(StopMarks.Finished);
            }

            transaction.Create(created);
            _steps.Add((wanted.Name, created.Id, "create"));
        }
        else if (wanted.Spec is null || (!IsChange(wanted) && !NeedsCredentials(stored, wanted.Spec)))
        {
            _steps.Add((wanted.Name, stored.Id, "none"));
        }
        else
        {
            var updated = ControlApi.RevisedService(transaction, stored.Id, wanted.Version, wanted.Spec, RollbackMode.None);
            KeepWayBack(stored, updated);
            GateIfStarted(stored, updated);
            SetHold(updated);
            transaction.Update(updated, isSpecified: true);
            Note(stored, updated, "update");
        }
    }

    /// <summary>Updates wait for no migration that is stopped, so its dependants would run a release without it.</summary>
    private void RefuseSkippedMigrations()
    {
        var view = transaction.View;
        var changed = order is { RollbackTo: 0, Rotation: null, RestoredFrom: null }
            ? order.Services.Select(one => view.Services.FindByName(one.Name)!).Where(IsNewVersion).ToList()
            : [];
        var skipped =
            from service in changed
            where !service.IsStopped()
            from dependency in DependenciesFeature.Of(service.Spec)
            where dependency is { Condition: DependencyCondition.Completed, IsOptional: false }
            from job in changed
            where job.Spec.Annotations.Name == dependency.Service && job.IsStopped() && !StopMarks.IsLeftFinished(job)
            select (service.Spec.Annotations.Name, Job: dependency.Service);
        if (skipped.FirstOrDefault() is ({ } name, var migration))
        {
            throw new ApiException(400, $"{name} would get its new version without that of the migration {migration}, which is stopped: "
                + $"start it (`swarm service start {migration}`), and deploy again");
        }

        bool IsNewVersion(Service service) =>
            stack.Find(service.Spec.Annotations.Name) is { } before && !DeploymentJudge.IsSameVersion(before.Spec, service.Spec);
    }

    /// <summary>Unlike an update, this runs no job again: its next run has the new version.</summary>
    private void Rotate(ServiceOrder wanted, string fileId)
    {
        var stored = stack.Find(wanted.Name)!;
        if (wanted.Spec is null)
        {
            _steps.Add((wanted.Name, stored.Id, "none"));
            return;
        }

        var service = stored.Clone();
        service.RotatedFiles.Clear();
        service.RotatedFiles.AddRange(stored.RotatedFiles.Append(fileId).Intersect(StoredFile.IdsIn(wanted.Spec.Task)));
        ServiceRevision.Replace(transaction.View, service, wanted.Spec, transaction.Now);
        ServiceRevision.Finish(transaction, service);
        if (service.Hold is { } hold)
        {
            hold.IsWhole = true;
            hold.NotBefore = transaction.Now;

            // The rotation's own order covers the migrations that it repeats. Any other has nothing to do with it.
            hold.JobsAfter = stored.IsOnHold() ? stored.Hold.JobsAfter : transaction.Now;
        }

        transaction.Update(service, isSpecified: true);
        if (service.JobStatus is null)
        {
            Note(stored, service, "update");
        }
        else
        {
            _notes.Add($"job {wanted.Name} gets the new version when it runs next");
        }
    }

    /// <summary>An update with credentials also resumes one that was paused, perhaps for lack of them.</summary>
    private static bool NeedsCredentials(Service stored, ServiceSpec spec) =>
        !Equals(stored.Spec.Task.Container?.PullOptions, spec.Task.Container?.PullOptions)
        || stored.UpdateStatus?.State is State.UpdatePaused or State.UpdateRollbackPaused;

    /// <summary>A project's stopped service waits for its dependencies as a new one does. On hold, it would run its old version.</summary>
    private void GateIfStarted(Service before, Service service)
    {
        if (order.Project is null || !before.IsStopped() || service.IsStopped())
        {
            return;
        }

        var dependencies = DependenciesFeature.Of(service.Spec);
        service.IsGated = dependencies.Count > 0
            && dependencies.All(one => one.IsOptional || transaction.View.Services.FindByName(one.Service)?.IsStopped() == false);
        if (service.Hold is not null)
        {
            service.Hold = null;
            service.UpdateStatus.Message = "update in progress";
        }
    }

    /// <summary>The deployment is complete, so an update waits for its migrations and not for the timer.</summary>
    private void SetHold(Service service)
    {
        if (IsRollback && service.Hold is not null
            && (RotationOrder.Unmet(transaction.View, service) ?? DependencyOrder.Unmet(transaction.View, service)) is null)
        {
            service.Hold = null;
            service.UpdateStatus.Message = service.IsStopped() ? service.UpdateStatus.Message : "update in progress";
        }

        if (service.Hold is not { } hold)
        {
            return;
        }

        hold.IsWhole = true;
        hold.NotBefore = transaction.Now;
        if (IsRollback)
        {
            // It keeps the order of the services, but waits for no migration.
            hold.JobsAfter = transaction.Now;
            return;
        }

        // A deployment repeats its own failed migrations, so it can wait for all of them, whenever they were started.
        if (Migrations.Of(transaction.View, [service]).All(job => order.Services.Any(own => own.Name == job.Spec.Annotations.Name)))
        {
            hold.JobsAfter = null;
        }
    }

    private void Note(Service before, Service? after, string action)
    {
        var name = before.Spec.Annotations.Name;
        _steps.Add((name, before.Id, action));
        if (stack.IsJob(before) && Migrations.EndsRun(before, after) && Migrations.RunningTasks(stack.View, before).Any())
        {
            _notes.Add($"Stopping the running {(stack.IsMigration(before) ? "migration" : "job")} {name}");
        }
    }

    private void CheckSize()
    {
        if (transaction.ActionCount > StoreTransaction.MaxActions || transaction.SizeBytes > StoreTransaction.MaxBytes)
        {
            throw DeploymentHistory.TooLarge(stack.Name);
        }
    }
}
