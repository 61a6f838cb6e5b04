using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Features.Deployments;
using SwarmNet.Grammar.Labels;

namespace SwarmNet.Features.StackBackups;

/// <summary>What backups and restores note about a stack. Like a deployment's record, it is stored as an internal secret.</summary>
/// <param name="Stack">The stack.</param>
/// <param name="BackedUpAt">When its last complete backup began.</param>
/// <param name="CopyOf">The stack of which it is a staging copy.</param>
/// <param name="RemoteStorage">That stack's storage on servers, which a copy could reach from any swarm.</param>
/// <param name="RestoredVolumes">The volumes that restores have brought, which no task need have used since.</param>
/// <param name="ContainerNames">The original's container names in the archive, which a copy never takes.</param>
internal sealed record BackupRecord(
    string Stack, DateTimeOffset? BackedUpAt = null, string? CopyOf = null, List<string>? RemoteStorage = null,
    List<string>? RestoredVolumes = null, List<string>? ContainerNames = null)
{
    private const string Prefix = "backup:";
    private const int MaxForgotten = 8;

    // A staging copy is noted before it has a service.
    private static readonly TimeSpan s_grace = TimeSpan.FromDays(1);

    public static BackupRecord Of(StoreView view, string stack) => view.Secrets.Get(IdOf(stack)) is { } stored ? Read(stored) : new(stack);

    /// <summary>The age of the last backup of each stack that has had one, and still has a service.</summary>
    public static IEnumerable<(string Stack, TimeSpan Age)> Ages(StoreView view, DateTimeOffset now) =>
        from record in view.Secrets.WithIdPrefix(Prefix).Select(Read)
        where record.BackedUpAt is not null && view.Services.All.Any(service => StackState.NameOf(service.Spec) == record.Stack)
        select (record.Stack, now - record.BackedUpAt!.Value);

    /// <summary>Stores a change of a stack's record, and drops those of stacks that the swarm has forgotten.</summary>
    public static BackupRecord Change(StoreTransaction transaction, string stack, Func<BackupRecord, BackupRecord> change)
    {
        var (view, id) = (transaction.View, IdOf(stack));
        var record = change(Of(view, stack));
        InternalRecords.Put(transaction, id, record, BackupRecordJson.Default.BackupRecord);
        foreach (var other in view.Secrets.WithIdPrefix(Prefix).Where(other => other.Id != id && IsForgotten(other)).Take(MaxForgotten))
        {
            transaction.Remove(other);
        }

        return record;

        bool IsForgotten(Secret other) => (transaction.Now - other.Meta.UpdatedAt).ToTimeSpan() > s_grace
            && new StackState(view, Read(other).Stack) is { Services.Count: 0, Latest: null };
    }

    /// <summary>The record of a staging copy that is made of an archive with these services, and identities also of absent ones.</summary>
    public BackupRecord AsCopyOf(string original, List<ServiceSpec> services, List<ServiceIdentity> identities)
    {
        var names = services.Select(spec => KnownLabels.ContainerName.TextIn(spec.Annotations.Labels) ?? "")
            .Union(identities.Select(identity => identity.ContainerName)).Where(name => name.Length > 0);
        return this with { CopyOf = original, RemoteStorage = StagingRules.RemoteStorageOf(services), ContainerNames = [.. names] };
    }

    private static BackupRecord Read(Secret stored) =>
        JsonSerializer.Deserialize(stored.Spec.Data.Span, BackupRecordJson.Default.BackupRecord)!;

    private static string IdOf(string stack) => InternalRecords.KeyOf(Prefix, stack);
}

[JsonSerializable(typeof(BackupRecord))]
internal sealed partial class BackupRecordJson : JsonSerializerContext;
