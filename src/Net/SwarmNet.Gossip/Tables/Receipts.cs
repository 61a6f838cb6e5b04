using System.Text;
using System.Threading.Channels;

namespace SwarmNet.Gossip.Tables;

/// <summary>Own entries that go straight to some peers, with a request for a receipt; and the requests of others. One packet each way for a peer, which nobody passes on.</summary>
internal sealed class Receipts(TableContext context)
{
    /// <summary>Requests that nobody has taken; who sent a further one asks again.</summary>
    public const int MaxRequests = 4096;

    private readonly Dictionary<ulong, Delivery> _deliveries = [];
    private readonly Channel<ReceiptRequest> _requests = Channel.CreateBounded<ReceiptRequest>(MaxRequests);
    private ulong _serial;

    public ChannelReader<ReceiptRequest> Requests => _requests.Reader;

    public Delivery Begin(Row row, IEnumerable<Member> members)
    {
        Delivery delivery = new(++_serial, row, [.. members.Select(member => context.Peers.GetValueOrDefault(member.Name)).OfType<Peer>()]);
        return _deliveries[delivery.Serial] = delivery;
    }

    /// <summary>Asks those who are missing and still on the network; false when there is none.</summary>
    public bool Ask(Delivery delivery)
    {
        var (row, network) = (delivery.Row, delivery.Row.Network);
        delivery.Missing.RemoveWhere(peer => peer.Attachments.GetValueOrDefault(network.Id) is not { } attachment || !network.Peers.Contains(attachment));

        // The request must come last. An entry that leaves no room for it gets there as it would anyway.
        var request = context.Writer.ReceiptRequest(row, delivery.Serial).ToArray();
        var packet = new DbWriter { Limit = context.Swim.Outbox.MaxUserBytes }.Begin(DbMessage.Compound);
        if (row.Bytes + request.Length + (2 * DbWriter.OverheadBytes) <= packet.Limit)
        {
            packet.TryAdd(context.Writer.TableEvent(row, context.Now, row.IsUpdate));
        }

        packet.TryAdd(request);
        var bytes = packet.Finish();
        foreach (var peer in delivery.Missing)
        {
            context.Swim.Outbox.SendUser(peer.Member, bytes);
        }

        return delivery.Missing.Count > 0;
    }

    public void End(Delivery delivery) => _deliveries.Remove(delivery.Serial);

    public void HearRequest(in DbEvent request)
    {
        var isHere = context.Networks.Find(request.Network) is not { } network || network.Tables.Find(request.Table)?.Find(request.Key)?.Entry.LamportTime >= request.Time;
        if (isHere && request.Network.Length <= byte.MaxValue && context.Peers.Find(request.Node) is { } owner)
        {
            _requests.Writer.TryWrite(new(owner.Member, Encoding.UTF8.GetString(request.Network), request.Type));
        }
    }

    public void Send(ReceiptRequest request) => context.Swim.Outbox.SendUser(request.From, context.Writer.Receipt(context.Self.Name, request.Serial));

    public void Hear(in DbEvent receipt)
    {
        if (_deliveries.TryGetValue(receipt.Type, out var delivery) && context.Peers.Find(receipt.Node) is { } peer && delivery.Missing.Remove(peer) && delivery.Missing.Count == 0)
        {
            delivery.Done.SetResult();
        }
    }
}
