using System.Buffers;

namespace SwarmNet.Raft.Tests;

// Messages: late, lost, twice, in another order, one way only, and now and then one from long ago.
internal sealed partial class Simulator
{
    private readonly bool[,] _cut;
    private readonly Dictionary<(ulong From, ulong To), SimulatedLink> _links = [];
    private double _loss;
    private double _duplication;
    private long _latencyMicroseconds = 1000;

    private void Send(SimulatedNode from, in RaftMessage message, List<ulong> unavailable)
    {
        RaftMessage sent = message;
        if (message.Type == RaftMessageType.InstallSnapshot)
        {
            if (LoadPiece(from, message) is not { } piece)
            {
                unavailable.Add(message.To);
                return;
            }

            sent = message with { Snapshot = piece };
            ReportPiece(from, sent);
        }

        if (message.To >= (ulong)_nodes.Length || _cut[from.Id, message.To] || Chance(_loss))
        {
            return;
        }

        if ((_options.HasRates ? LinkOf(sent).Transmit(sent) : 0) is not { } transmission)
        {
            return;
        }

        sent = Copy(sent);
        Deliver(sent, transmission + Between(_latencyMicroseconds / 2, _latencyMicroseconds * 3));
        if (Chance(_duplication))
        {
            Deliver(sent, Between(_latencyMicroseconds, _latencyMicroseconds * 50));
        }

        if (_faulty && message.Type == RaftMessageType.AppendEntriesResponse && message.To == _lateAnswersTo)
        {
            Deliver(sent, Between(Second / 2, 8 * Second));
        }

        if (_faulty && Chance(0.02))
        {
            Deliver(sent, Between(Second / 10, 20 * Second));
        }
    }

    private SimulatedLink LinkOf(in RaftMessage message)
    {
        if (!_links.TryGetValue((message.From, message.To), out SimulatedLink? link))
        {
            link = new SimulatedLink(_events, Pick(1, 6, 100, 1000) * 1_000_000L);
            _links[(message.From, message.To)] = link;
        }

        return link;
    }

    // A node reads each piece on another thread, so the core hears of it a little later.
    private void ReportPiece(SimulatedNode node, RaftMessage message)
    {
        if (_options.HasRates)
        {
            _events.After(Between(10, 5000), () => Input(node, core => core.SnapshotPieceSent(message)));
        }
    }

    private void Deliver(RaftMessage message, long delay) => _events.After(delay, () =>
    {
        if (_nodes[message.To] is { } node && !_cut[message.From, message.To])
        {
            Input(node, core => core.Step(message));
        }
    });

    // Entries alias the sender's log: each message needs its own. Some go through the codec.
    private RaftMessage Copy(in RaftMessage message)
    {
        if (_random.Next(8) != 0)
        {
            return message with { Entries = message.Entries.ToArray() };
        }

        ArrayBufferWriter<byte> writer = new();
        RaftMessageCodec.Write(writer, message);
        return RaftMessageCodec.TryParse(writer.WrittenMemory, out RaftMessage parsed)
            ? parsed : throw new SimulationFailure("codec", $"{message} cannot be parsed");
    }

    private RaftSnapshotChunk? LoadPiece(SimulatedNode node, in RaftMessage message)
    {
        if (!node.Outgoing.TryGetValue(message.LogIndex, out RaftSnapshot? snapshot))
        {
            snapshot = node.Disk.Snapshot;
            if (snapshot.Index != message.LogIndex)
            {
                return null;
            }

            node.Outgoing[snapshot.Index] = snapshot;
        }

        if (message.Offset > (ulong)snapshot.Data.Length)
        {
            return null;
        }

        ReadOnlySequence<byte> rest = snapshot.Data.Slice((long)message.Offset);
        int bytes = Math.Min(Pick(16, 64, 1024), _options.HasRates ? message.PieceBytes : int.MaxValue);
        bool isLast = rest.Length <= bytes;
        ulong late = _options.EdgeMutant == EdgeMutant.SnapshotLabelledLate ? 1ul : 0;
        return new RaftSnapshotChunk(
            snapshot.Index + late, snapshot.Term, snapshot.Membership, message.Offset, isLast ? rest : rest.Slice(0, bytes), isLast);
    }
}
