using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Features.Diagnostics.Why;

namespace SwarmNet.Features.Deployments;

/// <summary>A stack's latest restore, from the moment at which the leader has taken it over from the client.</summary>
/// <param name="Pause">The pause that it has ended, which no longer expires.</param>
/// <param name="Basis">The number of the stack's latest deployment then.</param>
/// <param name="ServiceIds">The services that the stack had then.</param>
/// <param name="IsWhole">It deploys services, and does not only replace volumes.</param>
/// <param name="Status">What the client sees.</param>
internal sealed record RestoreRecord(StackPause Pause, ulong Basis, List<string> ServiceIds, bool IsWhole, RestoreStatus Status)
{
    public const string Prefix = "restore:";
    public const string Remedy = "correct that, restore all of it again with --replace, or take the stack down";

    /// <summary>How many attempts in a row have failed.</summary>
    public int Failures { get; set; }

    /// <summary>The volume whose node was asked to replace it, and has not answered.</summary>
    public string? Unanswered { get; set; }

    /// <summary>What earlier restores had left when this one began.</summary>
    public MixedVolumes? MixedBefore { get; set; }

    /// <summary>What the archive itself brings.</summary>
    public MixedVolumes? MixedInArchive { get; set; }

    [JsonIgnore]
    public string Stack => Pause.Stack;

    [JsonIgnore]
    public bool IsOpen => Status.State is not (RestoreState.Done or RestoreState.Abandoned);

    /// <summary>The volumes may be of two times.</summary>
    [JsonIgnore]
    public bool IsReplacing => Status.State is RestoreState.Replacing or RestoreState.Stuck;

    [JsonIgnore]
    public IEnumerable<string> VolumeNames => Status.Volumes.Select(volume => volume.Name);

    public static IEnumerable<RestoreRecord> All(StoreView view) => view.Secrets.WithIdPrefix(Prefix).Select(Read);

    public static RestoreRecord? Of(StoreView view, string stack) => view.Secrets.Get(KeyOf(stack)) is { } stored ? Read(stored) : null;

    public static RestoreRecord? Open(StoreView view, string stack) => Of(view, stack) is { IsOpen: true } record ? record : null;

    /// <summary>A restore that was given up, until the next deployment.</summary>
    public static RestoreRecord? Abandoned(StoreView view, string stack) =>
        Of(view, stack) is { Status.State: RestoreState.Abandoned } record ? record : null;

    public static RestoreRecord Read(Secret stored) =>
        JsonSerializer.Deserialize(stored.Spec.Data.Span, RestoreRecordJson.Default.RestoreRecord)!;

    public void Store(StoreTransaction transaction) =>
        InternalRecords.Put(transaction, KeyOf(Stack), this, RestoreRecordJson.Default.RestoreRecord);

    public void Remove(StoreTransaction transaction) => transaction.Remove(new Secret { Id = KeyOf(Stack) });

    public Reason Explain(string subject) => Status.State == RestoreState.Stuck
        ? new(subject, $"waits for a restore that the leader cannot finish: {Status.Failure}", Remedy)
        : new(subject, "waits for a restore that the leader is finishing") { IsNote = true };

    public string WarnOfMixedData() => $"a restore of {Stack} was given up, so its volumes may be of two times: restore again";

    public ApiException Refusal()
    {
        var reason = Explain($"stack {Stack}");
        var remedy = Status.State == RestoreState.Stuck ? Remedy : "try again afterwards";
        return new(423, $"{reason.Subject} {reason.Text}; {remedy}") { Code = ErrorCode.RestoreUnfinished };
    }

    private static string KeyOf(string stack) => InternalRecords.KeyOf(Prefix, stack);
}

[JsonSourceGenerationOptions(UseStringEnumConverter = true)]
[JsonSerializable(typeof(RestoreRecord))]
internal sealed partial class RestoreRecordJson : JsonSerializerContext;
