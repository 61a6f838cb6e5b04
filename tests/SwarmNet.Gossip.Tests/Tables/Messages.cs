using Google.Protobuf;
using Proto = SwarmNet.Gossip.Protos;

namespace SwarmNet.Gossip.Tests.Tables;

/// <summary>networkdb's messages as Google's library writes and reads them.</summary>
internal static class Messages
{
    /// <summary>In the order of their types, from 1.</summary>
    private static readonly IMessage[] s_kinds =
        [new Proto.NetworkEvent(), new Proto.TableEvent(), new Proto.NetworkPushPull(), new Proto.BulkSyncMessage(), new Proto.CompoundMessage(), new Proto.NodeEvent()];

    public static ByteString Wrap(IMessage message) =>
        new Proto.GossipMessage { Type = (Proto.MessageType)(1 + Array.FindIndex(s_kinds, kind => kind.Descriptor == message.Descriptor)), Data = message.ToByteString() }.ToByteString();

    public static IMessage Unwrap(ReadOnlySpan<byte> bytes)
    {
        var envelope = Proto.GossipMessage.Parser.ParseFrom(bytes);
        return s_kinds[(int)envelope.Type - 1].Descriptor.Parser.WithDiscardUnknownFields(true).ParseFrom(envelope.Data);
    }

    public static IEnumerable<IMessage> Parts(Proto.BulkSyncMessage sync) => ((Proto.CompoundMessage)Unwrap(sync.Payload.Span)).Messages.Select(part => Unwrap(part.Payload.Span));

    public static Proto.CompoundMessage Compound(params IMessage[] parts) => new() { Messages = { parts.Select(part => new Proto.CompoundMessage.Types.SimpleMessage { Payload = Wrap(part) }) } };

    public static Proto.BulkSyncMessage Sync(string node, bool isQuestion, params IMessage[] parts) =>
        new() { LTime = 1, NodeName = node, Unsolicited = isQuestion, Networks = { TablePool.Net }, Payload = Wrap(Compound(parts)) };

    public static Proto.NodeEvent Presence(string node, ulong time, bool isLeaving) =>
        new() { Type = isLeaving ? Proto.NodeEvent.Types.Type.Leave : Proto.NodeEvent.Types.Type.Join, LTime = time, NodeName = node };

    public static Proto.NetworkEvent Attach(string node, string network = TablePool.Net, ulong time = 1, bool isLeaving = false) =>
        new() { Type = isLeaving ? Proto.NetworkEvent.Types.Type.Leave : Proto.NetworkEvent.Types.Type.Join, LTime = time, NodeName = node, NetworkId = network };

    public static Proto.TableEvent Entry(string owner, string key, int bytes = 1, ulong time = 1, bool isDeleted = false) => new()
    {
        Type = isDeleted ? Proto.TableEvent.Types.Type.Delete : Proto.TableEvent.Types.Type.Create,
        LTime = time,
        NodeName = owner,
        NetworkId = TablePool.Net,
        TableName = TablePool.Table,
        Key = key,
        Value = ByteString.CopyFromUtf8(new('v', bytes)),
    };
}
