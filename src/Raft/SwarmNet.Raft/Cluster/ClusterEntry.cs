using System.Buffers.Binary;

namespace SwarmNet.Raft;

/// <summary>
/// The commands of a <see cref="RaftCluster"/> in the log, little endian:
/// <code>
/// the user's   0 u8 1   1 u64 proposer, drawn at each start   9 u64 its number there   17 command
/// addresses    0 u8 2   1 the whole AddressBook
/// </code>
/// A snapshot is the second, and the user's state after it.
/// </summary>
internal static class ClusterEntry
{
    public const byte CommandKind = 1;
    public const byte AddressesKind = 2;
    public const int CommandHeaderBytes = 17;

    public static byte[] OfCommand(long proposer, long number, ReadOnlySpan<byte> command)
    {
        byte[] entry = new byte[CommandHeaderBytes + command.Length];
        entry[0] = CommandKind;
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(1), proposer);
        BinaryPrimitives.WriteInt64LittleEndian(entry.AsSpan(9), number);
        command.CopyTo(entry.AsSpan(CommandHeaderBytes));
        return entry;
    }

    public static byte[] OfAddresses(IReadOnlyDictionary<ulong, string> addresses) => [AddressesKind, .. AddressBook.ToBytes(addresses)];

    public static bool IsCommand(ReadOnlySpan<byte> entry) => entry.Length >= CommandHeaderBytes && entry[0] == CommandKind;

    public static long ProposerOf(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt64LittleEndian(entry[1..]);

    public static long NumberOf(ReadOnlySpan<byte> entry) => BinaryPrimitives.ReadInt64LittleEndian(entry[9..]);
}
