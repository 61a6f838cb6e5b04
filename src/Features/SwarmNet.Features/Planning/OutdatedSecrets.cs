using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using SwarmNet.Features.Dependencies;
using SwarmNet.Manager.Files;
using Outcome = SwarmNet.Protocol.DeploymentRecord.Types.Outcome;

namespace SwarmNet.Features.Planning;

/// <summary>
/// A checkout's file may still have a value that a rotation or a successful deployment has replaced, which may be dead or leaked. The
/// stack's latest record remembers such values, so they outlive their versions and the services. Pure.
/// </summary>
internal static class OutdatedSecrets
{
    private const int MaxValues = 64;

    /// <summary>The <see cref="DeploymentRecord.FormerSecrets"/> of a new record.</summary>
    /// <param name="view">The store.</param>
    /// <param name="previous">The record before it.</param>
    /// <param name="held">The secrets that the deployment gives its services.</param>
    /// <param name="lost">Those that it may replace.</param>
    public static IEnumerable<FormerValues> Next(
        StoreView view, DeploymentRecord? previous, IEnumerable<SecretReference> held, IEnumerable<SecretReference> lost)
    {
        var (kept, taken) = (HashesOf(view, held), HashesOf(view, lost));
        var earlier = (previous?.FormerSecrets ?? []).ToDictionary(values => values.Name);
        foreach (var name in earlier.Keys.Union(kept.Select(values => values.Key)).Where(name => view.Secrets.FindByName(name) is not null))
        {
            var before = earlier.GetValueOrDefault(name);
            var retired = (before is null ? [] : Retired(previous!, before)).Except(kept[name]).ToList();
            var replaced = (before?.Replaced ?? []).Concat(kept.Contains(name) ? taken[name] : []).Except(kept[name]).Except(retired);
            FormerValues values = new() { Name = name, Retired = { Limited(retired) }, Replaced = { Limited([.. replaced]) } };
            if (values.Retired.Count + values.Replaced.Count > 0)
            {
                yield return values;
            }
        }
    }

    /// <summary>Whether a deployment asks for a value of a secret that has been replaced for good.</summary>
    public static bool IsOutdated(StoreView view, StoredFile current, StoredFile wanted)
    {
        if (current.Value is not Secret || wanted.Data.Equals(current.Data))
        {
            return false;
        }

        var name = current.Annotations.Name;
        var hash = HashOf(view, name, wanted.Data);
        return LatestRecords(view).Any(record =>
            record.FormerSecrets.Any(values => values.Name == name && Retired(record, values).Contains(hash)));
    }

    /// <summary>Whether a secret's newest version came with a deployment that has not succeeded, or a rollback has undone it.</summary>
    public static bool IsInDoubt(StoreView view, StoredFile current)
    {
        // A rollback leaves the jobs with the value that it undoes, so they count only if nothing else uses the secret.
        var users = view.Services.All.Where(service => current.IsNamedBy(service.Spec.Task)).ToList();
        var servers = users.Except(Migrations.Of(view, view.Services.All))
            .Where(service => service.JobStatus is null && Migrations.CompletedSlots(view, service) == 0).ToList();
        return (servers.Count > 0 && !servers.Exists(service => StoredFile.IdsIn(service.Spec.Task).Contains(current.Id)))
            || LatestRecords(view).Any(record => record.Outcome != Outcome.Succeeded && record.UntriedSecrets.Contains(current.Id));
    }

    private static IEnumerable<DeploymentRecord> LatestRecords(StoreView view) =>
        DeploymentRecords.All(view).GroupBy(record => record.Stack).Select(records => records.MaxBy(record => record.Number)!);

    /// <summary>No failure undoes a rotation.</summary>
    private static IEnumerable<ByteString> Retired(DeploymentRecord record, FormerValues values) =>
        record.Rotation is not null || HasServed(record, values.Name) ? values.Retired.Concat(values.Replaced) : values.Retired;

    /// <summary>A deployment that only stopped services got has not shown that its value works.</summary>
    private static bool HasServed(DeploymentRecord record, string name) => record.Outcome == Outcome.Succeeded && record.Services.Any(
        member => member is { IsBystander: false, IsUntried: false }
            && member.Spec.Task.Container?.Secrets.Any(secret => secret.SecretName == name) == true);

    /// <summary>The first value stays, because a file that nobody updates has it.</summary>
    private static IEnumerable<ByteString> Limited(List<ByteString> hashes) =>
        hashes.Take(1).Concat(hashes.Skip(1).TakeLast(MaxValues - 1));

    private static ILookup<string, ByteString> HashesOf(StoreView view, IEnumerable<SecretReference> references) => (
        from reference in references.DistinctBy(reference => (reference.SecretName, reference.SecretId))
        let secret = view.Secrets.Get(reference.SecretId)
        where secret is not null
        select (Name: reference.SecretName, Hash: HashOf(view, reference.SecretName, secret.Spec.Data)))
        .ToLookup(one => one.Name, one => one.Hash);

    private static ByteString HashOf(StoreView view, string name, ByteString value) =>
        ByteString.CopyFrom(HMACSHA256.HashData(Encoding.UTF8.GetBytes($"{view.Cluster?.Id} {name}"), value.Span), 0, 16);
}
