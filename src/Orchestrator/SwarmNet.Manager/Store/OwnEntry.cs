using Google.Protobuf;
using SwarmNet.Protocol;

namespace SwarmNet.Manager.Store;

/// <summary>
/// A log entry that this manager proposes, with what parsing it would give. Most of a changed task is in the store already, and is
/// neither parsed nor copied again.
/// </summary>
/// <param name="Command">The entry.</param>
/// <param name="Parsed">Shares only stored parts with the transactions, so what their authors still hold cannot change the store.</param>
internal sealed record OwnEntry(byte[] Command, InternalRaftRequest Parsed)
{
    /// <param name="request">The actions of the transactions.</param>
    /// <param name="stored">The store without them.</param>
    public static OwnEntry Of(InternalRaftRequest request, StoreView stored)
    {
        var parsed = new InternalRaftRequest { Id = request.Id };
        foreach (var action in request.Action)
        {
            parsed.Action.Add(action.Task is { } task
                ? StoreObject.ToAction(action.Action, SharedParts.CloneNewParts(task, stored.Tasks.Get(task.Id)))
                : StoreAction.Parser.ParseFrom(action.ToByteArray()));
        }

        return new(request.ToByteArray(), parsed);
    }
}
