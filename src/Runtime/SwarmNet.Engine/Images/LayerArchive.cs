using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>A layer's uncompressed archive, made again of its unpacked files and the <see cref="LayerRecord"/>.</summary>
internal sealed class LayerArchive : ForwardStream
{
    private readonly string _diffId;
    private readonly string _folder;
    private readonly BinaryReader _parts;
    private Stream _part = Null;
    private long _rest;

    /// <param name="diffId">The layer's digest, for messages.</param>
    /// <param name="record">The record's file.</param>
    /// <param name="folder">The unpacked files.</param>
    public LayerArchive(string diffId, string record, string folder)
    {
        (_diffId, _folder) = (diffId, folder);
        var file = File.OpenRead(record);
        Span<byte> length = stackalloc byte[sizeof(long)];
        file.ReadExactly(length);
        Length = BinaryPrimitives.ReadInt64LittleEndian(length);
        _parts = new BinaryReader(new GZipStream(file, CompressionMode.Decompress), Encoding.UTF8);
    }

    /// <summary>Bytes of the whole archive.</summary>
    public override long Length { get; }

    public override int Read(Span<byte> buffer)
    {
        try
        {
            if (buffer.IsEmpty || (_rest == 0 && !Next()))
            {
                return 0;
            }

            var count = _part.Read(buffer[..(int)Math.Min(buffer.Length, _rest)]);
            _rest -= count;
            return count > 0 ? count : throw LayerStore.Changed(_diffId);
        }
        catch (Exception e) when (e is LinuxException { Errno: Errno.ENOENT or Errno.ENOTDIR or Errno.ELOOP } or EndOfStreamException or InvalidDataException)
        {
            // Somebody has removed the image, or parts of it.
            throw LayerStore.Changed(_diffId);
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            Leave();
            _parts.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>Opens the next part; false at the end.</summary>
    private bool Next()
    {
        Leave();
        var kind = _parts.BaseStream.ReadByte();
        switch (kind)
        {
            case LayerRecord.Bytes:
                (_part, _rest) = (_parts.BaseStream, _parts.Read7BitEncodedInt());
                return true;
            case LayerRecord.File or LayerRecord.Extent:
                _part = FileNodes.OpenRead(_folder + PathEncoding.GetString(_parts.ReadBytes(_parts.Read7BitEncodedInt())));
                _rest = _parts.Read7BitEncodedInt64();
                _part.Position = kind == LayerRecord.Extent ? _parts.Read7BitEncodedInt64() : 0;
                return true;
            case -1:
                return false;
            default:
                throw LayerStore.Changed(_diffId);
        }
    }

    private void Leave()
    {
        if (_part is FileStream file)
        {
            file.Dispose();
        }

        _part = Null;
    }
}
