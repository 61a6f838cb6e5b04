using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using SwarmNet.Features.Deployments;

namespace SwarmNet.Features.Stopping;

/// <summary>The services of a stack that are stopped for one client. It is an internal secret, which an earlier leader ignores.</summary>
/// <param name="Stack">The stack, which has at most one pause.</param>
/// <param name="Id">The client chooses it, so that it can repeat a request.</param>
/// <param name="Purpose">A word for <c>why</c>.</param>
/// <param name="StoppedAt">For each service's ID, the time of the stop in its history.</param>
internal sealed record StackPause(string Stack, string Id, string Purpose, Dictionary<string, DateTimeOffset?> StoppedAt)
{
    public const string Prefix = "pause:";

    public static StackPause? Of(StoreView view, string stack) => view.Secrets.Get(KeyOf(stack)) is { } stored ? Read(stored) : null;

    /// <summary>The pause that keeps a service stopped; null if it runs, or if an operator has stopped it.</summary>
    public static StackPause? Of(StoreView view, Service service) =>
        service.IsStopped() && StackState.NameOf(service.Spec) is { } stack && Of(view, stack) is { } pause && pause.Holds(service)
            ? pause
            : null;

    public static StackPause Read(Secret stored) => JsonSerializer.Deserialize(stored.Spec.Data.Span, StackPauseJson.Default.StackPause)!;

    /// <summary>Null if later changes have pushed the stop out of the history.</summary>
    public static DateTimeOffset? LastStopOf(Service service) =>
        service.History.LastOrDefault(change => change.Fields.Contains(StoppingFeature.StopMark))?.At.ToDateTimeOffset();

    /// <summary>A service that was started and stopped again belongs to whoever did that, also under an earlier leader.</summary>
    public bool Holds(Service? service) => service is not null && service.IsStopped()
        && StoppedAt.TryGetValue(service.Id, out var at) && (LastStopOf(service) ?? at) == at;

    /// <summary>Each write renews the lease.</summary>
    public void Store(StoreTransaction transaction)
    {
        var key = KeyOf(Stack);
        var data = ByteString.CopyFrom(JsonSerializer.SerializeToUtf8Bytes(this, StackPauseJson.Default.StackPause));
        var spec = new SecretSpec { Annotations = new() { Name = key }, Data = data };
        if (transaction.View.Secrets.Get(key) is { } stored)
        {
            transaction.Update(new Secret(stored) { Spec = spec });
        }
        else
        {
            transaction.Create(new Secret { Id = key, Spec = spec, Internal = true });
        }
    }

    /// <summary>Whether the leader should have ended it by now.</summary>
    public bool IsOverdue(StoreView view, DateTimeOffset now) =>
        now - view.Secrets.Get(KeyOf(Stack))!.Meta.UpdatedAt.ToDateTimeOffset() > 2 * PauseRequest.Lease;

    public void Remove(StoreTransaction transaction) => transaction.Remove(transaction.View.Secrets.Get(KeyOf(Stack))!);

    private static string KeyOf(string stack) => Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(stack)), 0, 16);
}

[JsonSerializable(typeof(StackPause))]
internal sealed partial class StackPauseJson : JsonSerializerContext;
