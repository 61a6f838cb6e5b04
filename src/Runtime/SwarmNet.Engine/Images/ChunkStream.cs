namespace SwarmNet.Engine.Images;

/// <summary>Reads chunks as they arrive. It blocks, so give it a thread of its own. The caller disposes the enumerator.</summary>
internal sealed class ChunkStream(IAsyncEnumerator<ReadOnlyMemory<byte>> chunks) : ForwardStream
{
    private ReadOnlyMemory<byte> _rest;

    public override int Read(Span<byte> buffer)
    {
        while (_rest.IsEmpty && chunks.MoveNextAsync().AsTask().GetAwaiter().GetResult())
        {
            _rest = chunks.Current;
        }

        var count = Math.Min(buffer.Length, _rest.Length);
        _rest.Span[..count].CopyTo(buffer);
        _rest = _rest[count..];
        return count;
    }
}
