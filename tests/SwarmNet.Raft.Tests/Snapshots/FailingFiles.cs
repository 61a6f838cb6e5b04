namespace SwarmNet.Raft.Tests;

/// <summary>The machine's file system, where a chosen write to a new file, or its fsync, finds the disk full.</summary>
internal sealed class FailingFiles : IFileSystem
{
    /// <summary>So many writes go well before one that does not.</summary>
    public int WritesLeft { get; set; } = int.MaxValue;

    public bool FlushFails { get; set; }

    private static IFileSystem Files => HostSystem.Files;

    public IFile Create(string path) => new FailingFile(this, Files.Create(path));

    public void CreateFolder(string path) => Files.CreateFolder(path);

    public void SyncFolder(string path) => Files.SyncFolder(path);

    public string[] List(string folder, string suffix) => Files.List(folder, suffix);

    public byte[] Read(string path) => Files.Read(path);

    public Stream OpenRead(string path) => Files.OpenRead(path);

    public IFile Open(string path) => Files.Open(path);

    public void Move(string path, string newPath) => Files.Move(path, newPath);

    public void Delete(string path) => Files.Delete(path);

    private sealed class FailingFile(FailingFiles files, IFile file) : IFile
    {
        private static IOException Full => new("No space left on device", 28);

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            bool fails = files.WritesLeft-- == 0;
            file.Write(fails ? bytes[..(bytes.Length / 2)] : bytes, offset);
            if (fails)
            {
                throw Full;
            }
        }

        public void Flush()
        {
            if (files.FlushFails)
            {
                throw Full;
            }
        }

        public void Reserve(long lengthBytes) => file.Reserve(lengthBytes);

        public void SetLength(long lengthBytes) => file.SetLength(lengthBytes);

        public void Dispose() => file.Dispose();
    }
}
