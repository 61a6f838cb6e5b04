using SwarmNet.Protocol;
using static SwarmNet.Protocol.VolumeStamp.Types;

namespace SwarmNet.Engine.Volumes;

/// <summary>What a volume's stamp allows on its host. Except for a standby copy, it restricts only the name that it is for.</summary>
internal static class StampRules
{
    public static bool MayMount(string volume, VolumeStamp? stamp) =>
        stamp?.State != State.Standby && (stamp?.Name != volume || stamp.State == State.Current);

    /// <summary>Only the leader knows whether a copy's data lives on elsewhere, so a node's own prune keeps a copy in doubt.</summary>
    public static bool MayPrune(string volume, VolumeStamp? stamp)
    {
        if (SetAsideNames.Matches(volume))
        {
            return false;
        }

        if (stamp is null)
        {
            return true;
        }

        // Even the source of a move is all that is left if the target's host is lost.
        if (stamp.Name == volume)
        {
            return false;
        }

        // A later copy has taken its name on this node. A released one may still hold the writes that a failover has lost.
        return stamp is { State: State.Current or State.Sealed } or { State: State.Superseded, IsChanged: false };
    }

    /// <summary>Why <see cref="MayMount"/> is false, and what to do. The reader may be on another node, with the current copy.</summary>
    public static string Refusal(VolumeStamp stamp) => $"volume {stamp.Name} on the container's node " + stamp.State switch
    {
        State.Sealed or State.Arriving => "is being moved: see `swarm volume ls --cluster` on a manager",
        State.Standby => "is a standby copy, which must stay as it is: read it with `swarm volume export`, "
            + $"or put it to use with `swarm volume failover {stamp.Name}`",
        State.Superseded => $"is an old copy, because the volume was moved to {stamp.SuccessorNodeName}: "
            + "use it there, as a stopped service does once you start it, "
            + $"or delete the old copy with `swarm volume rm --node NODE {stamp.Name}` on a manager",
        _ => (stamp.State == State.Released ? "was released" : "has an unreadable stamp and may be an old copy")
            + $": to use it again, run `swarm volume move --from NODE {stamp.Name} NODE` on a manager with that node's name",
    };
}
