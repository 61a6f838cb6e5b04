using System.Text.Json;
using System.Text.Json.Serialization;
using SwarmNet.Features.Dependencies;

namespace SwarmNet.Features.Deployments;

/// <summary>The services of a stack that are stopped for one client. It is an internal secret, which an earlier leader ignores.</summary>
/// <param name="Stack">The stack, which has at most one pause.</param>
/// <param name="Id">The client chooses it, so that it can repeat a request.</param>
/// <param name="Purpose">A word for <c>why</c>.</param>
/// <param name="StoppedAt">For each service's ID, the time of the stop in its history.</param>
internal sealed record StackPause(string Stack, string Id, string Purpose, Dictionary<string, DateTimeOffset?> StoppedAt)
{
    public const string Prefix = "pause:";

    /// <summary>The IDs of the paused services that an operator has stopped too.</summary>
    public HashSet<string> KeptStopped { get; set; } = [];

    public static StackPause? Of(StoreView view, string stack) => view.Secrets.Get(KeyOf(stack)) is { } stored ? Read(stored) : null;

    /// <summary>The pause that keeps a service stopped; null if it runs, or if an operator has stopped it.</summary>
    public static StackPause? Of(StoreView view, Service service) =>
        service.IsStopped() && StackState.NameOf(service.Spec) is { } stack && Of(view, stack) is { } pause && pause.Restarts(service)
            ? pause
            : null;

    public static StackPause Read(Secret stored) => JsonSerializer.Deserialize(stored.Spec.Data.Span, StackPauseJson.Default.StackPause)!;

    /// <summary>Null if later changes have pushed the stop out of the history.</summary>
    public static DateTimeOffset? LastStopOf(Service service) =>
        service.History.LastOrDefault(change => change.Fields.Contains(StopMarks.Stopped))?.At.ToDateTimeOffset();

    /// <summary>A service that was started and stopped again belongs to whoever did that, also under an earlier leader.</summary>
    public bool Holds(Service? service) => service is not null && service.IsStopped()
        && StoppedAt.TryGetValue(service.Id, out var at) && (LastStopOf(service) ?? at) == at;

    public bool Restarts(Service? service) => Holds(service) && !KeptStopped.Contains(service!.Id);

    /// <summary>Each write renews the lease.</summary>
    public void Store(StoreTransaction transaction) =>
        InternalRecords.Put(transaction, KeyOf(Stack), this, StackPauseJson.Default.StackPause);

    /// <summary>Whether the leader should have ended it by now.</summary>
    public bool IsOverdue(StoreView view, DateTimeOffset now) =>
        now - view.Secrets.Get(KeyOf(Stack))!.Meta.UpdatedAt.ToDateTimeOffset() > 2 * PauseRequest.Lease;

    public void Remove(StoreTransaction transaction) => transaction.Remove(transaction.View.Secrets.Get(KeyOf(Stack))!);

    private static string KeyOf(string stack) => InternalRecords.KeyOf(Prefix, stack);
}

[JsonSerializable(typeof(StackPause))]
internal sealed partial class StackPauseJson : JsonSerializerContext;
