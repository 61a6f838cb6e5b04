using System.Net;
using System.Text;
using Google.Protobuf;
using SwarmNet.Gossip.Swim;
using SwarmNet.Gossip.Tables;
using SwarmNet.Gossip.Wire;
using Proto = SwarmNet.Gossip.Protos;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>The tables of the node "self", on one network. The test plays the others, whom the membership does not know and so never finds dead.</summary>
internal sealed class LoneTables : ISwimTransport
{
    private readonly Queue<Action<bool>?> _open = [];
    private ushort _lastPort = 1;

    public LoneTables(params IEnumerable<string> peers)
    {
        TableDelegates delegates = new();
        var options = delegates.Configure(new() { Name = "self", BindAddress = IPAddress.Loopback, Compress = false });
        Core = delegates.Attach(new(new(options, new(options, new(1, 1)), this, new(1))));
        Core.Attachments.Join(TablePool.Net);
        peers.ToList().ForEach(Appear);
    }

    public TableCore Core { get; }

    public byte[] LastPacket { get; private set; } = [];

    /// <summary>What it has sent by stream.</summary>
    public List<IMessage> Streams { get; } = [];

    public IEnumerable<Proto.BulkSyncMessage> Questions => Streams.OfType<Proto.BulkSyncMessage>().Where(sync => sync.Unsolicited);

    public IEnumerable<Proto.BulkSyncMessage> Answers => Streams.OfType<Proto.BulkSyncMessage>().Where(sync => !sync.Unsolicited);

    public IEnumerable<string> Peers => Core.PeersOf(TablePool.Net).Select(attachment => attachment.Peer.Name);

    public IEnumerable<TableEntry> Entries => Core.Visible(TablePool.Net, TablePool.Table);

    /// <summary>Streams do not end.</summary>
    public bool IsStalled { get; set; }

    public void Meet(string name, ushort? port = null) =>
        Core.Hear(new MemberEvent(MemberEventKind.Joined, new(Encoding.UTF8.GetBytes(name)) { Address = new(2, port ?? ++_lastPort), State = MemberState.Alive }));

    public void Appear(string name)
    {
        Meet(name);
        Hear(Messages.Attach(name));
    }

    public void Tell(string name, MemberEventKind kind, MemberState state) => Core.Hear(new MemberEvent(kind, Core.Context.Peers[name].Member with { State = state }));

    public void Hear(IMessage message) => Core.Receive(Messages.Wrap(message).Span);

    public void Run(double seconds)
    {
        var (swim, end) = (Core.Context.Swim, Core.Context.Now + TimeSpan.FromSeconds(seconds));
        do
        {
            swim.Advance(swim.Due < end ? swim.Due : end);
            swim.Tick();
            while (!IsStalled && _open.TryDequeue(out var done))
            {
                done?.Invoke(true);
            }
        }
        while (swim.Due <= end || Core.Context.Now < end);
    }

    public void Send(MemberAddress target, ReadOnlySpan<byte> packet)
    {
        Assert.That(packet.Length, Is.LessThanOrEqualTo(1400));
        LastPacket = packet.ToArray();
    }

    public void Exchange(MemberAddress target, ReadOnlyMemory<byte> request, Action<bool>? done)
    {
        MsgPackReader reader = new(request.Span[1..]);
        if (request.Span[0] == (byte)MessageType.User && MessageFields.TryRead(ref reader, out var header)
            && (DbMessage)request.Span[^header.UserMsgLen..].Number(1) != DbMessage.Comparison)
        {
            Streams.Add(Messages.Unwrap(request.Span[^header.UserMsgLen..]));
        }

        _open.Enqueue(done);
    }
}
