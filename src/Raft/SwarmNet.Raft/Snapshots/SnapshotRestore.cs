using System.Runtime.CompilerServices;

namespace SwarmNet.Raft;

/// <summary>Gives a user's state machine its snapshot.</summary>
internal static class SnapshotRestore
{
    /// <summary>
    /// Also waits for a method that is <c>async void</c>, so that no command is applied to a part of the state. What any other method
    /// leaves running is not awaited: it may be an event's handler that waits for the node.
    /// </summary>
    public static void Run(IStateMachine machine, ulong index, Stream snapshot)
    {
        Action<ulong, Stream> restore = machine.RestoreSnapshot;
        if (IsAsync(restore))
        {
            CallbackScope.RunToEnd(() => restore(index, snapshot));
        }
        else
        {
            restore(index, snapshot);
        }
    }

    private static bool IsAsync(Action<ulong, Stream> restore)
    {
        try
        {
            return restore.Method.IsDefined(typeof(AsyncStateMachineAttribute), inherit: false);
        }
        catch (NotSupportedException)
        {
            // Native AOT has left the metadata out. A late read then fails on the closed stream.
            return false;
        }
    }
}
