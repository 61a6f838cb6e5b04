using System.Buffers.Binary;

namespace SwarmNet.Features.Bench.Load;

/// <summary>A server's counters, which a client reads before and after each sample.</summary>
/// <param name="Busy">The processor time of its machine.</param>
/// <param name="Datagrams">How many datagrams with its key it has received.</param>
/// <param name="Machine">See <see cref="LoadMachine.Id"/>.</param>
/// <param name="Instance">Tells servers behind one address apart.</param>
internal readonly record struct ServerStatus(TimeSpan Busy, long Datagrams, long Machine, long Instance)
{
    private static ReadOnlySpan<byte> Magic => "swbench1"u8;

    public static ServerStatus? Read(ReadOnlySpan<byte> message) => !message.StartsWith(Magic) ? null : new(
        TimeSpan.FromTicks(BinaryPrimitives.ReadInt64BigEndian(message[8..])),
        BinaryPrimitives.ReadInt64BigEndian(message[16..]),
        BinaryPrimitives.ReadInt64BigEndian(message[24..]),
        BinaryPrimitives.ReadInt64BigEndian(message[32..]));

    public void Write(Span<byte> message)
    {
        message.Clear();
        Magic.CopyTo(message);
        BinaryPrimitives.WriteInt64BigEndian(message[8..], Busy.Ticks);
        BinaryPrimitives.WriteInt64BigEndian(message[16..], Datagrams);
        BinaryPrimitives.WriteInt64BigEndian(message[24..], Machine);
        BinaryPrimitives.WriteInt64BigEndian(message[32..], Instance);
    }
}
