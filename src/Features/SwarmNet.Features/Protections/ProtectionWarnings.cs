using Google.Protobuf;
using SwarmNet.EngineApi.Events;
using SwarmNet.EngineApi.Http;
using SwarmNet.Features.Policy;

namespace SwarmNet.Features.Protections;

/// <summary>Tells of a lifted protection in the answer to the request, and in the object's event.</summary>
internal static class ProtectionWarnings
{
    /// <summary>
    /// Also names the tasks that the change ends. A request has the whole object, so a manager cannot tell what its user meant, unless the
    /// parameter <c>intended</c> lists the labels that the user named.
    /// </summary>
    public static List<string> Of(ApiRequest request, StoreView earlier, StoreView later, IMessage before, IMessage? after)
    {
        var intended = request.Query("intended").Split(',');
        return
        [
            .. Lifts.Of(later, before, after).Where(lift => !intended.Contains(lift.Label.Name)).Select(lift => lift.Text),
            .. PolicyEnforcer.Evictions(earlier, later).Select(eviction => eviction.Text),
        ];
    }

    /// <summary>
    /// The event with the attribute <c>lifted</c>, if its change lifts something. An automatic rollback has no other answer.
    /// </summary>
    public static EngineEvent? AddTo(EngineEvent? happened, in StoreEvent change, StoreView view) =>
        happened is not null && Lifts.Of(view, change.Before, change.After) is { Count: > 0 } lifts
            ? happened with
            {
                Attributes = new Dictionary<string, string>(happened.Attributes)
                {
                    ["lifted"] = string.Join("; ", lifts.Select(lift => lift.Text)),
                },
            }
            : happened;
}
