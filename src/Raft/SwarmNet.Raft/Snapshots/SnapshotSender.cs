using System.Buffers;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>
/// Snapshots for the followers that need one, piece by piece from their files. One piece is read at a time, on another thread. A follower's file
/// stays open between its pieces: newer snapshots do not make it begin again.
/// </summary>
internal sealed class SnapshotSender(SnapshotStore store, RaftNodeOptions options, ILogger logger, Action wake)
{
    // A follower that has asked for no piece for so many election timeouts is gone.
    private const int IdleTimeouts = 10;

    // At most one for each follower.
    private readonly List<RaftMessage> _asked = [];

    // By follower; not the one that is being read from.
    private readonly Dictionary<ulong, (SnapshotReader Reader, long UsedAt)> _open = [];
    private Task<(RaftMessage Message, SnapshotReader? Reader)>? _reading;
    private bool _closesAfterReading;
    private long _ticks;

    // The reading thread's.
    private ulong _toldDamaged;

    /// <summary>Asked before a first piece. True means that a newer snapshot is being taken, for which the follower should wait.</summary>
    public Func<bool>? RenewIfStale { get; init; }

    /// <summary>Takes a message that lacks its piece; it replaces an earlier one to the same follower.</summary>
    public void Ask(in RaftMessage message)
    {
        for (int i = 0; i < _asked.Count; i++)
        {
            if (_asked[i].To == message.To)
            {
                _asked[i] = message;
                return;
            }
        }

        _asked.Add(message);
    }

    /// <summary>Gives the next message back, if its piece is read: without one when the snapshot is gone or damaged.</summary>
    public bool TryTake(out RaftMessage message)
    {
        message = default;
        if (_reading is { IsCompleted: true } read)
        {
            _reading = null;
            (message, SnapshotReader? reader) = read.GetAwaiter().GetResult();
            if (_closesAfterReading)
            {
                reader?.Dispose();
            }
            else if (reader is not null)
            {
                _open[message.To] = (reader, _ticks);
            }

            return true;
        }

        if (_reading is null && _asked.Count > 0)
        {
            message = _asked[0];
            _asked.RemoveAt(0);
            if (message.Offset == 0 && RenewIfStale?.Invoke() == true)
            {
                return true;
            }

            Begin(message);
        }

        return false;
    }

    public void Tick()
    {
        _ticks++;
        foreach ((ulong follower, (SnapshotReader reader, long usedAt)) in _open)
        {
            if (_ticks - usedAt > IdleTimeouts * options.ElectionTicks)
            {
                reader.Dispose();
                _open.Remove(follower);
            }
        }
    }

    /// <summary>
    /// Lets go of the files, because an open one keeps its space and its key after it was replaced. A transfer goes on if its snapshot
    /// still exists, and otherwise begins again with the newest.
    /// </summary>
    public void CloseFiles()
    {
        _closesAfterReading = true;
        foreach ((SnapshotReader reader, _) in _open.Values)
        {
            reader.Dispose();
        }

        _open.Clear();
    }

    /// <summary>Waits for the disk, if it is being read, and closes the files.</summary>
    public void Stop()
    {
        if (_reading is { } reading && Task.WaitAny(reading) == 0 && reading.IsCompletedSuccessfully)
        {
            reading.Result.Reader?.Dispose();
        }

        CloseFiles();
    }

    private void Begin(RaftMessage message)
    {
        _closesAfterReading = false;
        SnapshotReader? reader = _open.Remove(message.To, out (SnapshotReader Reader, long) open) ? open.Reader : null;
        if (reader?.Header.Index != message.LogIndex)
        {
            reader?.Dispose();
            reader = null;
        }

        _reading = Task.Factory.StartNew(() => Read(message, reader), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _ = _reading.ContinueWith(_ => wake(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    // The reader comes back with every piece, because the last ones may have to be sent again.
    private (RaftMessage, SnapshotReader?) Read(RaftMessage message, SnapshotReader? reader)
    {
        try
        {
            reader ??= store.Open(message.LogIndex);
            SnapshotHeader header = reader.Header;
            if (message.Offset <= (ulong)header.LengthBytes)
            {
                reader.Offset = (long)message.Offset;
                byte[] piece = GC.AllocateUninitializedArray<byte>((int)Math.Min(message.PieceBytes, header.LengthBytes - reader.Offset));
                reader.ReadExactly(piece);
                bool isLast = reader.Offset == header.LengthBytes;
                message = message with
                {
                    SnapshotBytes = (ulong)header.LengthBytes,
                    Snapshot = new RaftSnapshotChunk(
                        header.Index, header.Term, header.Membership, message.Offset, new ReadOnlySequence<byte>(piece), isLast),
                };
            }
        }
        catch (FileNotFoundException)
        {
            // Newer ones have replaced it.
        }
        catch (RaftDamagedException damage)
        {
            store.NoteDamaged(message.LogIndex);
            if (_toldDamaged != message.LogIndex)
            {
                _toldDamaged = message.LogIndex;
                NodeLog.SnapshotUnsent(logger, options.NodeId, damage.Message);
            }
        }
        finally
        {
            if (message.Snapshot is null)
            {
                reader?.Dispose();
            }
        }

        return (message, message.Snapshot is null ? null : reader);
    }
}
