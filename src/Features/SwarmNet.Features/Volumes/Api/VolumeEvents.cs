using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Events;

namespace SwarmNet.Features.Volumes.Api;

/// <summary>The swarm's events about volumes that are left behind, moved, copied or released, which Docker does not have.</summary>
internal static class VolumeEvents
{
    public static void Edit(ChangeEvents events)
    {
        events.Added.AddRange(Of(events.Change, events.Now));
        if (IsOnlyChange(events.Change))
        {
            events.Main = null;
        }
    }

    public static IEnumerable<EngineEvent> Of(StoreEvent change, DateTimeOffset now)
    {
        if (change.After is not (Node or Cluster))
        {
            yield break;
        }

        if (change is { Before: Node was, After: Node node })
        {
            foreach (var move in node.VolumeMoves.Where(move =>
                !was.VolumeMoves.Any(old => (old.Id, old.Failure, old.PrecopyFailure) == (move.Id, move.Failure, move.PrecopyFailure))))
            {
                foreach (var copy in VolumeCopy.In(node).Where(copy => move.Names.Contains(copy.Volume.Name)))
                {
                    yield return move switch
                    {
                        { Failure: { Length: > 0 } reason } =>
                            Event("move-failed", copy, new() { ["target"] = move.TargetId, ["reason"] = reason }),
                        { PrecopyFailure: { Length: > 0 } reason } =>
                            Event("precopy-failed", copy, new() { ["target"] = move.TargetId, ["reason"] = reason }),
                        _ => Event("move", copy, new() { ["target"] = move.TargetId }),
                    };
                }
            }
        }

        var before = VolumeCopy.In(change.Before).ToLookup(copy => (copy.NodeId, copy.Volume.Name), copy => copy.Volume);
        foreach (var copy in VolumeCopy.In(change.After))
        {
            foreach (var old in before[(copy.NodeId, copy.Volume.Name)])
            {
                var slots = string.Join(',', copy.Volume.LeftBy.Except(old.LeftBy));
                if (slots.Length > 0)
                {
                    yield return Event("left-behind", copy, new() { ["task"] = slots });
                }
                else if (copy.Volume.IsReleased && !old.IsReleased)
                {
                    yield return Event("release", copy, []);
                }
                else if (copy.IsReplaced && old.ReplacedId != copy.Volume.ReplacedId)
                {
                    yield return Event("failover", copy, []);
                }
                else if (copy.Volume.Attempt is { } attempt && attempt.CopyId != old.Attempt?.CopyId)
                {
                    yield return attempt.Failure.Length > 0 ? Event("copy-failed", copy, new() { ["reason"] = attempt.Failure })
                        : Event("copy", copy, new()
                        {
                            ["target"] = attempt.TargetId,
                            ["frozenMilliseconds"] = $"{attempt.FrozenMilliseconds}",
                            ["bytes"] = $"{attempt.Bytes}",
                        });
                }
            }
        }

        EngineEvent Event(string action, VolumeCopy copy, Dictionary<string, string> attributes)
        {
            attributes["node"] = copy.NodeName;
            return new("volume", action, copy.Volume.Name, attributes, "swarm", now.ToTimestamp());
        }
    }

    /// <summary>Whether a node has changed in nothing but its volumes. Docker has no <c>node update</c> event for that.</summary>
    public static bool IsOnlyChange(in StoreEvent change)
    {
        return change is { Before: Node before, After: Node after } && before.Attachments.Equals(after.Attachments)
            && (after.VolumeMoves.Count > 0 || !new Node(after) { Meta = before.Meta }.Equals(before))
            && WithoutVolumes(before).Equals(WithoutVolumes(after));
    }

    private static Node WithoutVolumes(Node node)
    {
        var rest = new Node(node) { Meta = null, AreVolumesStale = false };
        rest.Volumes.Clear();
        rest.VolumeMoves.Clear();
        rest.VolumeOrders.Clear();
        rest.AnonymousVolumes.Clear();
        return rest;
    }
}
