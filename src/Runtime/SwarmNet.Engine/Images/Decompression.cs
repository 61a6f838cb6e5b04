using System.IO.Compression;

namespace SwarmNet.Engine.Images;

/// <summary>Decompresses archives by their magic number.</summary>
internal static class Decompression
{
    /// <summary>The uncompressed bytes of a plain, gzip or zstd archive. The result owns <paramref name="archive"/>.</summary>
    public static Stream Open(Stream archive)
    {
        var magic = new byte[6];
        var count = archive.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        var whole = new StreamWithHead(magic.AsMemory(0, count), archive);
        return magic.AsSpan(0, count) switch
        {
            [0x1f, 0x8b, 0x08, ..] => new CheckedGzip(new Terminated(whole)),
            [0x28, 0xb5, 0x2f, 0xfd, ..] or [>= 0x50 and <= 0x5f, 0x2a, 0x4d, 0x18, ..] =>
                new ZstdSharp.DecompressionStream(whole, leaveOpen: false),
            [0x42, 0x5a, 0x68, >= 0x31 and <= 0x39, 0x31, 0x41] => Unsupported("bzip2"),
            [0xfd, 0x37, 0x7a, 0x58, 0x5a, 0x00] => Unsupported("xz"),
            _ => whole,
        };

        Stream Unsupported(string program)
        {
            archive.Dispose();
            throw new InvalidDataException($"{program} is not supported: pipe the archive through '{program} -dc'");
        }
    }

    /// <summary>Whether an exception says that an archive or its compression is damaged.</summary>
    public static bool IsDamage(Exception e) => e is InvalidDataException or EndOfStreamException or ZstdSharp.ZstdException;

    /// <summary>
    /// <see cref="GZipStream"/> ends silently when its input is cut off, and a tar archive needs no end blocks. So a known gzip member
    /// follows the input: it decompresses to the expected bytes only after a complete member.
    /// </summary>
    private sealed class CheckedGzip(Terminated input) : ForwardStream
    {
        private readonly GZipStream _gzip = new(input, CompressionMode.Decompress);
        private bool _isComplete;

        public override int Read(Span<byte> buffer)
        {
            try
            {
                return ReadChecked(buffer);
            }
            catch (InvalidDataException) when (input.IsPastEnd)
            {
                throw new InvalidDataException("unexpected EOF");
            }
        }

        private int ReadChecked(Span<byte> buffer)
        {
            var count = _isComplete ? 0 : _gzip.Read(buffer);
            if (_isComplete || !input.IsPastEnd)
            {
                return count;
            }

            Span<byte> rest = stackalloc byte[Terminated.Content.Length];
            rest = rest[.._gzip.ReadAtLeast(rest, rest.Length, throwOnEndOfStream: false)];
            _isComplete = Terminated.Content.SequenceEqual([.. buffer[..count], .. rest]);
            return _isComplete ? 0 : throw new InvalidDataException("unexpected EOF");
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                _gzip.Dispose();
            }

            base.Dispose(disposing);
        }
    }

    private sealed class Terminated(Stream input) : ForwardStream
    {
        private static readonly byte[] s_member = Compress();

        private int _sent;

        public static ReadOnlySpan<byte> Content => "end of the input"u8;

        public bool IsPastEnd => _sent > 0;

        public override int Read(Span<byte> buffer)
        {
            if (!IsPastEnd && input.Read(buffer) is > 0 and var read)
            {
                return read;
            }

            var count = Math.Min(buffer.Length, s_member.Length - _sent);
            s_member.AsSpan(_sent, count).CopyTo(buffer);
            _sent += count;
            return count;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                input.Dispose();
            }

            base.Dispose(disposing);
        }

        private static byte[] Compress()
        {
            using var member = new MemoryStream();
            using (var gzip = new GZipStream(member, CompressionLevel.Fastest))
            {
                gzip.Write(Content);
            }

            return member.ToArray();
        }
    }
}
