using Google.Protobuf.WellKnownTypes;
using SwarmNet.EngineApi.Events;

namespace SwarmNet.Features.FloatingAddresses;

/// <summary>The events of a node that takes or loses a floating address, which Docker does not have.</summary>
internal static class FloatingEvents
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
        if (change is not { Before: Node before, After: Node after } || (before.FloatingReport is null && after.FloatingReport is null))
        {
            return [];
        }

        return [.. Gained(before, after, "floating-take"), .. Gained(after, before, "floating-drop")];

        IEnumerable<EngineEvent> Gained(Node from, Node to, string action) =>
            FloatingOutcome.HeldBy(to).Except(FloatingOutcome.HeldBy(from)).Select(address => new EngineEvent(
                "node", action, to.Id, new Dictionary<string, string> { ["name"] = to.Description?.Hostname ?? "", ["address"] = address },
                "swarm", now.ToTimestamp()));
    }

    /// <summary>Whether a node has changed in nothing but its floating addresses, which is no <c>node update</c>.</summary>
    public static bool IsOnlyChange(in StoreEvent change) => change is { Before: Node before, After: Node after }
        && !(Equals(before.FloatingPlan, after.FloatingPlan) && Equals(before.FloatingReport, after.FloatingReport))
        && new Node(after) { Meta = before.Meta, FloatingPlan = before.FloatingPlan, FloatingReport = before.FloatingReport }
            .Equals(before);
}
