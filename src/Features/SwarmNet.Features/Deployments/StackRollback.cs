using SwarmNet.EngineApi.Access;
using SwarmNet.Features.Dependencies;
using SwarmNet.Features.Projects;
using SwarmNet.Features.Protections;
using SwarmNet.Grammar;
using SwarmNet.Grammar.Labels;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Deployments;

/// <summary>A request to return a stack to an earlier deployment. Pure.</summary>
/// <param name="Number">The deployment; 0 for the last successful one before the latest, or to repeat an unfinished rollback.</param>
/// <param name="Prunes">Removes the services that the stack did not have then.</param>
/// <param name="LiftsProtections">Goes ahead although a service would be less protected than it is now.</param>
internal sealed record StackRollback(ulong Number, bool Prunes = false, bool LiftsProtections = false)
{
    private const string ReplicasLabel = "swarmnet.stack.replicas";

    /// <summary>The versions of the project's paths as the client has planned them; null if it has planned none.</summary>
    public ProjectRecord? Project { get; init; }

    /// <inheritdoc cref="DeploymentOrder.Basis"/>
    public ulong? Basis { get; init; }

    /// <inheritdoc cref="DeploymentOrder.Recreated"/>
    public IReadOnlyList<string> Recreated { get; init; } = [];

    /// <inheritdoc cref="DeploymentOrder.Pause"/>
    public string? Pause { get; init; }

    /// <inheritdoc cref="DeploymentOrder.IsUnconfirmed"/>
    public bool Confirms { get; init; }

    /// <summary>Also brings back the versions of secrets that a rotation or a successful deployment has replaced.</summary>
    public bool RestoresSecrets { get; init; }

    /// <exception cref="ApiException">The stack cannot return there.</exception>
    public DeploymentOrder Plan(StackState stack, DateTimeOffset now)
    {
        var target = Target(stack, now);
        List<ServiceOrder> services = [];
        List<string> removals = [];
        List<string> notes = [];
        List<Lift> lifts = [];
        SortedSet<string> keptSecrets = new(StringComparer.Ordinal);
        var secrets = new SecretVersions(stack);
        var handovers = PortHandover.Of(
            [.. target.Services.Where(member => !member.IsJob).Select(member => member.Spec)], stack.Services.Select(one => one.Spec));
        foreach (var member in target.Services)
        {
            var name = member.Spec.Annotations.Name;
            var current = stack.Find(name);
            if (member.IsJob)
            {
                if (current is null || StopMarks.IsLeftOut(current) || !DeploymentJudge.IsSameVersion(member.Spec, current.Spec))
                {
                    notes.Add($"Leaving {name} as it is, because a rollback runs no job");
                }

                continue;
            }

            var spec = Restored(member.Spec, current?.Spec, notes);
            keptSecrets.UnionWith(RestoresSecrets ? [] : secrets.KeepNewer(spec));
            CheckReferences(stack.View, spec, target.Number);
            CheckRotation(stack, current, spec, target.Number, now);
            if (current is not null && StopMarks.IsLeftOut(current) && KnownLabels.Stopped.TextIn(member.Spec.Annotations.Labels) is null)
            {
                spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name);
            }
            else if (current?.IsStopped() == true && !StopMarks.IsLeftFinished(current) && !StackHolds.IsPaused(stack.View, current))
            {
                notes.Add($"Keeping {name} stopped");
            }

            ProjectRecords.SetVersions(spec, Project);
            lifts.AddRange((current?.Spec ?? LastSpec(stack, name)) is { } last ? Lifts.Of(stack.View, last, spec) : []);

            var givesPortBack = handovers.Exists(handover => handover.Donor == name);

            // A gated service has never started, and its pending tasks must not start now.
            if (current is { IsGated: true } || (givesPortBack && target.Project is not null))
            {
                removals.Add(name);
                current = null;
            }

            services.Add(new(name, current?.Meta.Version.Index ?? 0, spec));
        }

        notes.AddRange(keptSecrets.Select(name => $"Keeping the newer version of the secret {name} (--old-secrets returns it too)"));
        var known = target.Services.Select(member => member.Spec.Annotations.Name);
        foreach (var added in stack.Services.ExceptBy(known, service => service.Spec.Annotations.Name))
        {
            if (Prunes)
            {
                removals.Add(added.Spec.Annotations.Name);
                lifts.AddRange(Lifts.Of(stack.View, added, after: null));
            }
            else if (handovers.Find(handover => handover.Donor == added.Spec.Annotations.Name)?.Port.PublishedPort is { } port)
            {
                throw Refusal(target.Number, $"{added.Spec.Annotations.Name} was added since, and has port {port}. --prune removes it");
            }
            else
            {
                notes.Add($"Keeping {added.Spec.Annotations.Name}, which deployment {target.Number} did not have (--prune removes)");
            }
        }

        if (lifts.Count > 0 && !LiftsProtections)
        {
            const string Remedy = "Pass --lift-protections to accept that, or deploy the earlier files with today's protections";
            throw Refusal(target.Number, $"{string.Join("; ", lifts.Select(lift => lift.Text))}. {Remedy}");
        }

        if (stack.Records.FindLast(record => record.RestoredFrom is not null && record.Number > target.Number) is { } restore)
        {
            notes.Add($"warning: the data stays as it is, and deployment {restore.Number} restored it from a backup of "
                + $"{restore.RestoredFrom.ToDateTimeOffset():u}. The data from before that is in the volumes NAME.replaced-TIME");
        }

        var project = ProjectRecords.Returning(stack, target);
        if (project is not null)
        {
            CheckStorage(stack, target.Number, [.. project.Services], removals, notes);
            project.Services.Clear();
        }

        return new(services, removals)
        {
            RollbackTo = target.Number,
            Notes = [.. notes, .. lifts.Select(lift => $"warning: {lift.Text}")],
            Project = Project ?? project,
            Basis = Basis,
            Recreated = Recreated,
            Pause = Pause,
            IsUnconfirmed = Confirms,
        };
    }

    private static ApiException Refusal(ulong number, string reason) => new(400, $"cannot return to deployment {number}: {reason}");

    /// <summary>How a service was last deployed before it was pruned.</summary>
    private static ServiceSpec? LastSpec(StackState stack, string name) =>
        stack.Records.SelectMany(record => record.Services).LastOrDefault(member => member.Spec.Annotations.Name == name)?.Spec;

    private static void CheckReferences(StoreView view, ServiceSpec spec, ulong number)
    {
        var container = spec.Task.Container ?? new();
        List<string> gone =
        [
            .. container.Secrets.Where(one => view.Secrets.Get(one.SecretId) is null).Select(one => $"the secret {one.SecretName}"),
            .. container.Configs.Where(one => view.Configs.Get(one.ConfigId) is null).Select(one => $"the config {one.ConfigName}"),
            .. NetworkRules.Attachments(spec).Where(one => view.Networks.Get(one.Target) is null)
                .Select(one => $"the network {one.Target}"),
        ];
        if (gone.Count > 0)
        {
            throw Refusal(
                number, $"{spec.Annotations.Name} used {Wording.List(gone)}, which a command has removed. Deploy that version's files");
        }
    }

    /// <summary>A service gets a rotated file only after its migration, and a rollback does not repeat one that has failed.</summary>
    private static void CheckRotation(StackState stack, Service? current, ServiceSpec spec, ulong number, DateTimeOffset now)
    {
        if (current is null || !current.IsOnHold() || current.IsStopped())
        {
            return;
        }

        var failed = RotationOrder.Awaited(stack.View, new Service(current) { Spec = spec })
            .FirstOrDefault(other => stack.IsMigration(other) && AwaitedJobs.HasFailed(stack.View, other, now));
        if (failed is not null)
        {
            throw Refusal(number, $"{spec.Annotations.Name} would wait for a rotation whose migration {failed.Spec.Annotations.Name} has "
                + "failed. Repeat the rotation first, or undo it: pass --old-secrets, and the number of a deployment before it");
        }
    }

    /// <summary>The recorded specification, with what operators have set since and what does not belong to a version.</summary>
    private static ServiceSpec Restored(ServiceSpec recorded, ServiceSpec? current, List<string> notes)
    {
        var spec = recorded.Clone();
        if (current is null)
        {
            return spec;
        }

        // Another value would restart unchanged tasks, or run a scheduled job.
        spec.Task.ForceUpdate = current.Task.ForceUpdate;
        spec.Annotations.Labels.Remove(KnownLabels.Stopped.Name);
        if (KnownLabels.Stopped.TextIn(current.Annotations.Labels) is { } stopped)
        {
            spec.Annotations.Labels[KnownLabels.Stopped.Name] = stopped;
        }

        if (spec.Replicated is { } mode && current.Replicated?.Replicas is { } replicas && replicas != mode.Replicas
            && current.Annotations.Labels.GetValueOrDefault(ReplicasLabel) != $"{replicas}")
        {
            notes.Add($"Keeping {spec.Annotations.Name} scaled to {replicas}");
            mode.Replicas = replicas;
        }

        // Both builds have the same tag, which now stands for the later one.
        if (KnownLabels.BuiltImage.TextIn(spec.Task.Container?.Labels) is { } built
            && built != KnownLabels.BuiltImage.TextIn(current.Task.Container?.Labels))
        {
            notes.Add($"warning: the image of {spec.Annotations.Name} was not pinned, so it gets whatever its tag stands for now");
        }

        // The recorded credentials may have expired, but the current ones must not go to another registry.
        if (spec.Task.Container is { } container && current.Task.Container is { PullOptions: not null } running
            && ImageParts.Split(container.Image).Domain == ImageParts.Split(running.Image).Domain)
        {
            container.PullOptions = running.PullOptions;
        }

        return spec;
    }

    private void CheckStorage(StackState stack, ulong number, List<ServiceStorage> wanted, List<string> removals, List<string> notes)
    {
        var running = stack.Services.ConvertAll(service => ServiceStorages.Of(service.Spec, stack.IsJob(service)));
        if (RivalWriters.Find(running, wanted, (one, other) => !removals.Contains(other) && !WereTogether(one, other)) is { } rivals)
        {
            throw Refusal(number, $"{rivals.Text}. Pass --prune to remove {rivals.Staying} first");
        }

        // The client has asked the nodes, and the user has answered.
        if (Basis is not null)
        {
            return;
        }

        if (VolumeSwitch.Find(running, wanted, _ => true).Find(one => ProjectRecords.Exists(stack.View, one.From)) is { } left)
        {
            throw Refusal(
                number, $"{left.Service} would leave volume {left.From.Source} behind. Roll back with the current swarm command");
        }

        if (wanted.SelectMany(service => service.Mounts).Any(mount => ProjectVolumeNames.PathOf(stack.Name, mount.Source) is not null))
        {
            notes.Add("warning: only the current swarm command checks the files of writable paths in a rollback");
        }

        bool WereTogether(string one, string other) => stack.Records.Exists(record => record.Services
            .Where(member => !member.IsBystander).Select(member => member.Spec.Annotations.Name).ToHashSet().IsSupersetOf([one, other]));
    }

    /// <summary>The last successful deployment before the latest. A secret's rotation stays, so it does not count as that.</summary>
    private DeploymentRecord DefaultTarget(StackState stack)
    {
        if (!RestoresSecrets && stack.Latest is { Rotation: { Kind: "secret" } rotation, Outcome: not Outcome.Succeeded })
        {
            throw new ApiException(400, $"the rotation of the secret {rotation.Name} is unfinished: repeat it, "
                + "pass --old-secrets to undo it, or give the number of a deployment");
        }

        var latest = stack.Records.FindLastIndex(record => RestoresSecrets || record.Rotation?.Kind != "secret");
        var remedy = latest < stack.Records.Count - 1 ? ". To undo the rotation of a secret, pass --old-secrets"
            : stack.Records.Take(latest).Any(record => record.Services.Any(member => member.IsUntried))
                ? ". To return to one that has never run, give its number"
                : "";
        return stack.Records.Take(latest).LastOrDefault(record => UntriedVersions.IsProven(stack, record) && IsOneRelease(record))
            ?? throw new ApiException(400, $"stack {stack.Name} has no earlier successful deployment on record{remedy}");

        // A rotation after a failed deployment has recorded whatever mix that one left.
        bool IsOneRelease(DeploymentRecord record) => record.Rotation is null
            || stack.Records.FindLast(other => other.Rotation is null && other.Number < record.Number) is { Outcome: Outcome.Succeeded };
    }

    private DeploymentRecord Target(StackState stack, DateTimeOffset now)
    {
        // The deployment before an unfinished rollback is the one that it abandons.
        if (Number == 0 && new DeploymentJudge(stack, now).Latest() is { RollbackTo: > 0, Outcome: not Outcome.Removed } latest
            && (latest.IsUnconfirmed || latest.Outcome == Outcome.Running))
        {
            return stack.Records.Find(record => record.Number == latest.RollbackTo) ?? latest;
        }

        if (Number == 0)
        {
            return DefaultTarget(stack);
        }

        var target = Number == stack.Latest?.Number
            ? new DeploymentJudge(stack, now).Latest()
            : stack.Records.Find(record => record.Number == Number);
        return target switch
        {
            null => throw Refusal(Number, $"the history of stack {stack.Name} does not have it"),
            { Outcome: Outcome.Removed } => throw Refusal(Number, "the stack was removed after it. Deploy that version's files"),
            { HasMigrated: false } => throw Refusal(Number, "its jobs have not completed, and a rollback runs none. Deploy it again"),
            _ => target,
        };
    }
}
