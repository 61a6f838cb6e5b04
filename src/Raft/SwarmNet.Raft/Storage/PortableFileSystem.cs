using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;

namespace SwarmNet.Raft;

/// <summary>The machine's file system by the calls that .NET has everywhere. It reserves no space.</summary>
/// <param name="flush">Makes a file durable; tests make it slow, or fail.</param>
internal class PortableFileSystem(Action<SafeFileHandle> flush) : IFileSystem
{
    // A snapshot is read and renamed while its writer has it open.
    private const FileShare WriterShares = FileShare.Read | FileShare.Delete;

    public void CreateFolder(string path)
    {
        if (StoredPath.IsFolder(path))
        {
            // An earlier process may have ended between a rename and its sync.
            SyncFolder(path);
            return;
        }

        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } parent)
        {
            SyncFolder(parent);
        }
    }

    public virtual void SyncFolder(string path)
    {
        try
        {
            using SafeFileHandle folder = FolderHandle.Open(path);
            DiskSync.Flush(folder, "the folder");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new RaftStorageException($"{path} cannot be synced to disk: {e.Message}", path, e);
        }
    }

    public string[] List(string folder, string suffix)
    {
        string[] paths = StoredPath.IsFolder(folder) ? Directory.GetFiles(folder, "*" + suffix) : [];
        Array.Sort(paths, StringComparer.Ordinal);
        return paths;
    }

    /// <summary>On Windows, <see cref="File.ReadAllBytes"/> refuses a file that is open for writing.</summary>
    public virtual byte[] Read(string path)
    {
        using Stream file = OpenRead(path);
        byte[] bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    public virtual Stream OpenRead(string path) =>
        new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    public IFile Create(string path) => OpenWrite(path, FileMode.CreateNew);

    public IFile Open(string path) => OpenWrite(path, FileMode.Open);

    public virtual void Move(string path, string newPath) => File.Move(path, newPath, overwrite: true);

    public virtual void Delete(string path) => File.Delete(path);

    /// <inheritdoc cref="IFile.Reserve"/>
    protected virtual void Reserve(SafeFileHandle handle, long lengthBytes)
    {
    }

    private WrittenFile OpenWrite(string path, FileMode mode) =>
        new(this, File.OpenHandle(path, mode, FileAccess.Write, WriterShares), flush);

    private sealed class WrittenFile(PortableFileSystem files, SafeFileHandle handle, Action<SafeFileHandle> flush) : IFile
    {
        public void Reserve(long lengthBytes) => files.Reserve(handle, lengthBytes);

        public void Write(ReadOnlySpan<byte> bytes, long offset) => RandomAccess.Write(handle, bytes, offset);

        public void SetLength(long lengthBytes) => RandomAccess.SetLength(handle, lengthBytes);

        public void Flush() => flush(handle);

        public void Dispose() => handle.Dispose();
    }
}
