using Microsoft.Win32.SafeHandles;

namespace SwarmNet.Raft;

/// <summary>
/// Windows does not replace a file that is open, and may keep the name of a removed one until it is closed. So its readers, such as that
/// of a snapshot for a slow follower, first get a temporary copy. The rename itself stays one step.
/// </summary>
internal sealed class WindowsFileSystem(Action<SafeFileHandle> flush) : PortableFileSystem(flush)
{
    // Its lock also guards each reader's file.
    private readonly Dictionary<Reader, string> _paths = [];

    public override Stream OpenRead(string path)
    {
        lock (_paths)
        {
            Reader reader = new(base.OpenRead(path), _paths);
            _paths.Add(reader, path);
            return reader;
        }
    }

    public override void Move(string path, string newPath)
    {
        lock (_paths)
        {
            Release(newPath);
            base.Move(path, newPath);
        }
    }

    public override void Delete(string path)
    {
        lock (_paths)
        {
            Release(path);
            base.Delete(path);
        }
    }

    private void Release(string path)
    {
        foreach (Reader reader in _paths.Where(one => one.Value == path).Select(one => one.Key).ToList())
        {
            // After a crash, the snapshots' store removes files with this ending.
            reader.SwitchToCopy($"{path}.{Guid.NewGuid():N}.tmp");
            _paths.Remove(reader);
        }
    }

    private sealed class Reader(Stream original, Dictionary<Reader, string> paths) : Stream
    {
        private Stream _file = original;

        public override bool CanRead => true;

        public override bool CanSeek => true;

        public override bool CanWrite => false;

        public override long Length { get; } = original.Length;

        public override long Position { get; set; }

        public void SwitchToCopy(string path)
        {
            Stream unused = File.Create(path, bufferSize: 0, FileOptions.DeleteOnClose);
            try
            {
                _file.Position = 0;
                _file.CopyTo(unused);
                (_file, unused) = (unused, _file);
            }
            finally
            {
                unused.Dispose();
            }
        }

        public override int Read(byte[] buffer, int offset, int count)
        {
            lock (paths)
            {
                _file.Position = Position;
                int read = _file.Read(buffer, offset, count);
                Position += read;
                return read;
            }
        }

        public override long Seek(long offset, SeekOrigin origin) =>
            Position = offset + origin switch { SeekOrigin.Current => Position, SeekOrigin.End => Length, _ => 0 };

        public override void Flush()
        {
        }

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            lock (paths)
            {
                paths.Remove(this);
                _file.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
