using SwarmNet.Engine.Images;

namespace SwarmNet.Engine.Containers.Files;

/// <summary>As many bytes of a file as its head in the archive says, whatever is written to it or cut off it meanwhile: zeros stand for what is gone. Owns the file.</summary>
internal sealed class SizedStream(Stream file, long length) : ForwardStream
{
    private long _position;

    /// <summary>The archive's writer asks those that can seek for their length.</summary>
    public override bool CanSeek => true;

    public override long Length => length;

    public override long Position { get => _position; set => throw new NotSupportedException(); }

    public override int Read(Span<byte> buffer)
    {
        buffer = buffer[..(int)Math.Min(buffer.Length, length - _position)];
        var count = file.Read(buffer);
        if (count == 0)
        {
            buffer.Clear();
            count = buffer.Length;
        }

        _position += count;
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            file.Dispose();
        }

        base.Dispose(disposing);
    }
}
