using SwarmNet.Grammar.Labels;
using Change = SwarmNet.Protocol.DeployedService.Types.Change;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Deployments;

/// <summary>Which records a stack has, and what each holds.</summary>
internal static class DeploymentHistory
{
    /// <summary>The largest record. A deployment writes its own and the one before it into one log entry.</summary>
    public const int MaxRecordBytes = 512 << 10;

    public static ApiException TooLarge(string stack) => new(
        413,
        $"stack {stack} is too large for a recorded deployment, which has at most {Wording.Bytes(MaxRecordBytes)} of specifications, and "
            + $"writes at most {StoreTransaction.MaxActions} objects and {Wording.Bytes(StoreTransaction.MaxBytes)}: divide it");

    /// <summary>Whether two specifications mean the same, apart from their credentials.</summary>
    public static bool AreEqual(ServiceSpec a, ServiceSpec b)
    {
        var (first, second) = (ServiceDefaults.Canonical(a), ServiceDefaults.Canonical(b));
        first.Task.Container?.PullOptions = second.Task.Container?.PullOptions;
        return first.Equals(second);
    }

    /// <summary>Stores the record of a deployment whose services are in the transaction. Returns the record that stands for it.</summary>
    public static DeploymentRecord Add(
        StoreTransaction transaction, StackState before, DeploymentRecord record, DeploymentOrder order, bool hasChanges,
        TurnWait waits, List<string> notes)
    {
        var previous = new DeploymentJudge(before, transaction.Now.ToDateTimeOffset()).Latest()?.Clone();
        record.Stack = before.Name;
        record.Number = (previous?.Number ?? 0) + 1;
        record.StartedAt = transaction.Now;
        var after = new StackState(transaction.View, before.Name);
        record.Services.AddRange(Members(after, order));

        // Neither a restore nor a rotation is ever undone.
        var mayReturn = order is { RestoredFrom: null, Rotation: null };
        foreach (var member in record.Services.Where(member => mayReturn && IsChanged(member, before, previous)))
        {
            member.Change = Change.Deployed;
        }

        foreach (var member in record.Services)
        {
            member.IsUntried = UntriedVersions.IsUntried(member, record, previous, after);
        }

        record.UntriedSecrets.AddRange(SecretVersions.UntriedIn(record, previous, before));
        record.FormerSecrets.AddRange(SecretVersions.FormerIn(order, previous, before, after));

        // A pipeline that deploys the same again and again must not push the way back out of the history.
        if (!hasChanges && previous is not null && Stands(previous, record, waits) && AsksTheSame(previous, record))
        {
            // Another checkout, or git's view of the same files, is news for the next deployment.
            if (record.Project is not null && !record.Project.Equals(previous.Project))
            {
                previous.Project = record.Project;
                DeploymentRecords.Put(transaction, previous.CalculateSize() <= MaxRecordBytes ? previous : throw TooLarge(before.Name));
            }

            return previous;
        }

        if (record.CalculateSize() > MaxRecordBytes)
        {
            throw TooLarge(before.Name);
        }

        if (previous is { Outcome: Outcome.Running })
        {
            notes.Add($"Superseding {DeploymentTurn.Describe(previous)}, which has not finished");
            previous.Outcome = Outcome.Superseded;
            previous.Message = $"overtaken by {DeploymentTurn.Describe(record)}";
            previous.EndedAt = transaction.Now;
        }

        previous?.IsReturning = false;
        if (previous is not null && !previous.Equals(before.Latest))
        {
            DeploymentRecords.Put(transaction, previous);
        }

        DeploymentRecords.Put(transaction, record);
        Trim(transaction, before.Name);
        return record;
    }

    /// <summary>What is kept of a removed stack: its last number, which images its tags stood for, and its project.</summary>
    public static DeploymentRecord Removed(StackState stack, StoreTransaction transaction)
    {
        var record = new DeploymentRecord(stack.Latest) { Outcome = Outcome.Removed, Message = "", EndedAt = transaction.Now };
        record.IsReturning = false;
        record.Project = ProjectRecords.Current(stack);
        foreach (var member in record.Services)
        {
            var whole = member.Spec;
            member.Spec = new ServiceSpec
            {
                Annotations = new() { Name = member.Spec.Annotations.Name },
                Task = new() { Container = new() { Image = member.Spec.Task.Container?.Image ?? "" } },
            };
            ProjectRecords.KeepReadOnlyFiles(whole, member.Spec);
        }

        return record;
    }

    private static IEnumerable<DeployedService> Members(StackState stack, DeploymentOrder order)
    {
        var asked = order.Services.Select(service => stack.Find(service.Name)!).ToList();

        // A rotation runs no job, so its outcome does not depend on one.
        asked.RemoveAll(service => order.Rotation is not null && service.JobStatus is not null);
        foreach (var service in asked)
        {
            yield return new() { Spec = service.Spec.Clone(), IsJob = stack.IsJob(service) };
        }

        // A version that still waits for its migration is nothing to return to.
        foreach (var service in stack.Services.ExceptBy(asked.Select(one => one.Id), one => one.Id).Where(service => !service.IsGated))
        {
            var served = service.IsOnHold() ? service.PreviousSpec : service.Spec;
            yield return new() { Spec = served.Clone(), IsJob = stack.IsJob(service), IsBystander = true };
        }
    }

    /// <summary>Whether the deployment gives a service another version, or takes such a change over from an unfinished one.</summary>
    private static bool IsChanged(DeployedService member, StackState before, DeploymentRecord? previous)
    {
        if (member.IsBystander)
        {
            return false;
        }

        var name = member.Spec.Annotations.Name;
        if (before.Find(name) is not { } stored)
        {
            return true;
        }

        if (!DeploymentJudge.IsSameVersion(stored.Spec, member.Spec))
        {
            // A service that had run to its end would run again if it returned.
            return member.IsJob || !before.IsJob(stored);
        }

        return previous is { Outcome: Outcome.Running } or { IsReturning: true }
            && previous.Services.Any(earlier => earlier.Spec.Annotations.Name == name && earlier.Change == Change.Deployed
                && DeploymentJudge.IsSameVersion(earlier.Spec, stored.Spec));
    }

    /// <summary>
    /// A failed deployment is tried anew. But the dependencies of a one-off command must not record a success, to which a later rollback
    /// would return with the services that have failed.
    /// </summary>
    private static bool Stands(DeploymentRecord previous, DeploymentRecord record, TurnWait waits)
    {
        var unasked = record.Services.Where(member => member.IsBystander).Select(member => member.Spec.Annotations.Name);
        var isPartial = record.Project is not null && record.RollbackTo == 0
            && previous.Services.Any(member => !member.IsBystander && unasked.Contains(member.Spec.Annotations.Name));
        return previous.Outcome is Outcome.Running or Outcome.Succeeded
            || (previous.Outcome == Outcome.Failed && isPartial && waits == TurnWait.Migrations);
    }

    private static bool AsksTheSame(DeploymentRecord previous, DeploymentRecord record)
    {
        var had = previous.Services.Where(member => !member.IsBystander || record is { Project: not null, RollbackTo: 0 })
            .ToDictionary(member => member.Spec.Annotations.Name);
        return record.Services.Where(member => !member.IsBystander).All(member =>
            had.TryGetValue(member.Spec.Annotations.Name, out var same) && DeploymentJudge.IsSameVersion(same.Spec, member.Spec));
    }

    /// <summary>Keeps the newest records, and the last successful one however many have failed since.</summary>
    private static void Trim(StoreTransaction transaction, string stack)
    {
        var (label, labels) = (KnownLabels.DeploymentHistory, transaction.View.Cluster?.Spec.Annotations.Labels);

        // An earlier release may have stored any text under that name.
        var kept = label.Read(label.TextIn(labels) is { } text && label.Accepts(text) ? labels : null)!.Value;
        var state = new StackState(transaction.View, stack);
        var records = state.Records;
        HashSet<ulong?> needed =
        [
            records.FindLast(record => record.Outcome == Outcome.Succeeded)?.Number,
            records.FindLast(record => UntriedVersions.IsProven(state, record))?.Number,
        ];

        // Rotations must push out neither the release that runs, nor the one to which a rollback returns.
        needed.Add(records.FindLast(record => record is { Outcome: Outcome.Succeeded, Rotation: null })?.Number);
        if (records[^1].Rotation is not null && records.FindLast(record => record.Rotation is null) is { } release)
        {
            needed.Add(release.Number);
            needed.Add(records.FindLast(record => record.Outcome == Outcome.Succeeded && record.Number < release.Number)?.Number);
        }

        foreach (var record in records.SkipLast(kept).Where(record => !needed.Contains(record.Number)))
        {
            DeploymentRecords.Remove(transaction, record);
        }
    }
}
