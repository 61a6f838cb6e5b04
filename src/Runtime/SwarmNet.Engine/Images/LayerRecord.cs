using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;
using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>
/// Notes of a layer's archive what its unpacked files do not have: headers, padding and their order. With both <see cref="LayerArchive"/> makes the archive
/// again bit by bit, so that its digest stays. Every byte is read through here; the files' own are skipped.
/// </summary>
/// <remarks>Eight bytes with the archive's length, then, as gzip, parts: <see cref="Bytes"/> with their count, or <see cref="File"/> with its path and length.</remarks>
internal sealed class LayerRecord : ForwardStream
{
    /// <summary>A part that is bytes of the archive.</summary>
    public const byte Bytes = 0;

    /// <summary>A part that is a file of the layer.</summary>
    public const byte File = 1;

    /// <summary>As <see cref="File"/>, followed by an offset: a part of a sparse file.</summary>
    public const byte Extent = 2;

    private readonly Stream _archive;
    private readonly FileStream _file;
    private readonly BinaryWriter _parts;
    private long _length;
    private bool _isInFile;

    /// <summary>Starts a record.</summary>
    /// <param name="archive">The uncompressed archive, which this owns.</param>
    /// <param name="path">The record's file.</param>
    public LayerRecord(Stream archive, string path)
    {
        _archive = archive;
        _file = new FileStream(path, FileMode.CreateNew, FileAccess.ReadWrite);
        _file.Write(stackalloc byte[sizeof(long)]);
        _parts = new BinaryWriter(new GZipStream(_file, CompressionLevel.Fastest, leaveOpen: true), Encoding.UTF8);
    }

    /// <summary>False when something that was unpacked is not there any more: of such an archive nothing can be made again.</summary>
    public bool IsWhole { get; private set; } = true;

    public override int Read(Span<byte> buffer)
    {
        var count = _archive.Read(buffer);
        _length += count;
        if (count > 0 && !_isInFile)
        {
            _parts.Write(Bytes);
            _parts.Write7BitEncodedInt(count);
            _parts.Write(buffer[..count]);
        }

        return count;
    }

    /// <summary>Copies a file's content out of the archive.</summary>
    /// <param name="reader">The archive's reader, at the file.</param>
    /// <param name="target">Where it goes.</param>
    /// <param name="path">The file's path in the layer.</param>
    public void Copy(ArchiveReader reader, FileStream target, string path)
    {
        _isInFile = true;
        reader.CopyTo(target, () => DiskSync.StartWriting(target.SafeFileHandle));
        _isInFile = false;
        var name = PathEncoding.GetBytes(path);
        foreach (var (offset, length) in reader.Extents)
        {
            _parts.Write(offset == 0 ? File : Extent);
            _parts.Write7BitEncodedInt(name.Length);
            _parts.Write(name);
            _parts.Write7BitEncodedInt64(length);
            if (offset != 0)
            {
                _parts.Write7BitEncodedInt64(offset);
            }
        }
    }

    /// <summary>A file that came out of the archive is replaced.</summary>
    public void Break() => IsWhole = false;

    /// <summary>Writes what is left to write.</summary>
    public void Complete()
    {
        _parts.Dispose();
        Span<byte> length = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(length, _length);
        _file.Position = 0;
        _file.Write(length);
        _file.Flush();
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _archive.Dispose();
            try
            {
                _parts.Dispose(); // which writes, and may fail at it
            }
            finally
            {
                _file.Dispose();
            }
        }

        base.Dispose(disposing);
    }
}
