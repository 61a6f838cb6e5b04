using SwarmNet.Features.Planning;
using SwarmNet.Manager.Files;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Deployments;

/// <summary>
/// Which version of a secret a rollback gives a service. A replaced one may be dead or leaked, so the newer version stays, unless it came
/// with a deployment that has not succeeded. Pure.
/// </summary>
internal sealed class SecretVersions(StackState stack)
{
    private readonly HashSet<string> _untried = Untried(stack.Latest);

    /// <summary>The <see cref="DeploymentRecord.UntriedSecrets"/> of a new record.</summary>
    public static IEnumerable<string> UntriedIn(DeploymentRecord record, DeploymentRecord? previous, StackState before)
    {
        if (record.Rotation is { } rotation)
        {
            return Untried(previous).Where(id => id != rotation.Id).Order(StringComparer.Ordinal);
        }

        // A version that is older than the command, or that a service has already, comes from a rotation.
        var inUse = before.Services.SelectMany(service => IdsIn(service.Spec));
        var made = record.Services.SelectMany(member => IdsIn(member.Spec)).Except(inUse)
            .Where(id => before.View.Secrets.Get(id)?.Meta.CreatedAt >= record.RequestedAt);
        return Untried(previous).Where(id => before.View.Secrets.Get(id) is not null).Union(made).Order(StringComparer.Ordinal);
    }

    /// <summary>The <see cref="DeploymentRecord.FormerSecrets"/> of a new record. A rollback or a restore retires no value.</summary>
    public static IEnumerable<FormerValues> FormerIn(DeploymentOrder order, DeploymentRecord? previous, StackState before, StackState after)
    {
        // A job may keep a value that the other services have given up, so it counts only if none of those uses the secret.
        var held = order.Services.Select(service => after.Find(service.Name)!)
            .SelectMany(service => SecretsOf(service.Spec), (service, reference) => (IsJob: after.IsJob(service), Reference: reference))
            .GroupBy(use => use.Reference.SecretName)
            .SelectMany(uses => uses.All(use => use.IsJob) ? uses : uses.Where(use => !use.IsJob), (_, use) => use.Reference);
        var untried = Untried(previous);
        var lost = order is { RollbackTo: 0, RestoredFrom: null } ? before.Services.SelectMany(service => SecretsOf(service.Spec)) : [];
        return OutdatedSecrets.Next(after.View, previous, held, lost.Where(reference => !untried.Contains(reference.SecretId)));
    }

    /// <summary>Points a recorded specification at the versions that stay. Returns the names of the secrets that it has changed.</summary>
    public List<string> KeepNewer(ServiceSpec spec)
    {
        List<string> kept = [];
        foreach (var reference in spec.Task.Container?.Secrets ?? [])
        {
            var recorded = StoredFile.Of(stack.View.Secrets.Get(reference.SecretId));
            if (Settled(reference.SecretName) is { } settled && (recorded is null || Age(settled).CompareTo(Age(recorded)) > 0))
            {
                reference.SecretId = settled.Id;
                kept.Add(reference.SecretName);
            }
        }

        return kept;
    }

    private static HashSet<string> Untried(DeploymentRecord? record)
    {
        HashSet<string> untried = [.. record?.UntriedSecrets ?? []];
        if (record?.Outcome == Outcome.Succeeded)
        {
            var served = record.Services.Where(member => member is { IsBystander: false, IsUntried: false });
            untried.ExceptWith(served.SelectMany(member => IdsIn(member.Spec)));
        }

        return untried;
    }

    private static IEnumerable<string> IdsIn(ServiceSpec spec) => SecretsOf(spec).Select(secret => secret.SecretId);

    private static IEnumerable<SecretReference> SecretsOf(ServiceSpec spec) => spec.Task.Container?.Secrets ?? [];

    // A secret that was removed and created again counts its versions anew.
    private static (bool HasTheName, ulong Number) Age(StoredFile version) => (!version.IsSuperseded, version.Number);

    /// <summary>The version that the stack uses. If it uses none or an untried one, the newest that is not untried.</summary>
    private StoredFile? Settled(string name)
    {
        var used = stack.Services.SelectMany(service => service.Spec.Task.Container?.Secrets ?? [])
            .Where(reference => reference.SecretName == name).Select(reference => reference.SecretId).ToHashSet();
        var versions = stack.View.Secrets.All.Select(StoredFile.Of).OfType<StoredFile>()
            .Where(version => version.IsCalled(name) && !_untried.Contains(version.Id));
        var isUseSettled = used.Count > 0 && !used.Overlaps(_untried);
        return versions.Where(version => !isUseSettled || used.Contains(version.Id)).MaxBy(Age);
    }
}
