using System.Buffers;

namespace SwarmNet.Gossip.Wire;

/// <summary>Borrowed for the time of a call: no member owns a packet's buffer.</summary>
internal readonly ref struct PooledBytes(int length)
{
    private readonly byte[] _array = ArrayPool<byte>.Shared.Rent(length);

    public Span<byte> Span => _array.AsSpan(0, length);

    public void Dispose() => ArrayPool<byte>.Shared.Return(_array);
}
