namespace SwarmNet.Raft.Tests;

/// <summary>The machine's file system, where opening a file for reading waits while it is closed.</summary>
internal sealed class SlowReads : IFileSystem, IDisposable
{
    private readonly ManualResetEventSlim _open = new(true);
    private int _waiting;

    public bool IsWaiting => Volatile.Read(ref _waiting) > 0;

    private static IFileSystem Files => HostSystem.Files;

    public void Close() => _open.Reset();

    public void Open() => _open.Set();

    public Stream OpenRead(string path)
    {
        Interlocked.Increment(ref _waiting);
        _open.Wait();
        Interlocked.Decrement(ref _waiting);
        return Files.OpenRead(path);
    }

    public void CreateFolder(string path) => Files.CreateFolder(path);

    public void SyncFolder(string path) => Files.SyncFolder(path);

    public string[] List(string folder, string suffix) => Files.List(folder, suffix);

    public byte[] Read(string path) => Files.Read(path);

    public IFile Create(string path) => Files.Create(path);

    public IFile Open(string path) => Files.Open(path);

    public void Move(string path, string newPath) => Files.Move(path, newPath);

    public void Delete(string path) => Files.Delete(path);

    public void Dispose() => _open.Set();
}
