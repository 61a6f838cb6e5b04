namespace SwarmNet.Raft;

/// <summary>Messages on their way to the transport; those of a snapshot wait for their piece.</summary>
internal sealed class Outbox(RaftCore core, IRaftTransport? transport, SnapshotSender snapshots)
{
    public void Send(IReadOnlyList<RaftMessage> messages)
    {
        if (transport is null || messages.Count == 0)
        {
            return;
        }

        for (int i = 0; i < messages.Count; i++)
        {
            if (messages[i].Type != RaftMessageType.InstallSnapshot)
            {
                transport.Send(messages[i]);
            }
            else
            {
                snapshots.Ask(messages[i]);
            }
        }

        transport.Flush();
    }

    /// <summary>Sends the pieces that are read. Not while a <see cref="RaftReady"/> is out.</summary>
    public void SendPieces()
    {
        while (snapshots.TryTake(out RaftMessage message))
        {
            if (message.Snapshot is null)
            {
                core.SnapshotUnavailable(message.To);
                continue;
            }

            transport!.Send(message);
            transport.Flush();
            core.SnapshotPieceSent(message);
        }
    }
}
