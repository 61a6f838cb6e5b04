using Microsoft.Win32.SafeHandles;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Raft;

/// <summary>The file system of the machine. .NET has no call for fsync(2) of a folder.</summary>
/// <param name="flush">fsync(2) of a file; tests make it slow, or fail.</param>
internal sealed class LinuxFileSystem(Action<SafeFileHandle> flush) : IFileSystem
{
    public static LinuxFileSystem Instance { get; } = new(RandomAccess.FlushToDisk);

    public void CreateFolder(string path)
    {
        if (Directory.Exists(path))
        {
            return;
        }

        CreatePrivate(path);
        if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } parent)
        {
            SyncFolder(parent);
        }
    }

    public void SyncFolder(string path)
    {
        try
        {
            using FileDescriptor folder = FileDescriptor.Open(path, O_RDONLY);
            if (fsync(folder.Number) != 0)
            {
                LinuxException.ThrowLast($"sync {path} to disk");
            }
        }
        catch (LinuxException e)
        {
            throw new RaftStorageException(e.Message, path, e);
        }
    }

    public string[] List(string folder, string suffix)
    {
        string[] paths = Directory.Exists(folder) ? Directory.GetFiles(folder, "*" + suffix) : [];
        Array.Sort(paths, StringComparer.Ordinal);
        return paths;
    }

    public byte[] Read(string path) => File.ReadAllBytes(path);

    public Stream OpenRead(string path) => new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    public IFile Create(string path) => new LinuxFile(File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write), flush);

    public IFile Open(string path) => new LinuxFile(File.OpenHandle(path, FileMode.Open, FileAccess.Write), flush);

    public void Move(string path, string newPath) => File.Move(path, newPath, overwrite: true);

    public void Delete(string path) => File.Delete(path);

    private static void CreatePrivate(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            throw new PlatformNotSupportedException("The log needs fsync(2) of folders; run it on Linux.");
        }

        Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    private sealed class LinuxFile(SafeFileHandle handle, Action<SafeFileHandle> flush) : IFile
    {
        public void Reserve(long lengthBytes)
        {
            using BorrowedFd file = new(handle);
            if (fallocate(file, FALLOC_FL_KEEP_SIZE, 0, lengthBytes) != 0 && LinuxException.LastErrno is Errno.ENOSPC or Errno.EDQUOT)
            {
                LinuxException.ThrowLast($"reserve {lengthBytes} bytes");
            }
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset) => RandomAccess.Write(handle, bytes, offset);

        public void SetLength(long lengthBytes) => RandomAccess.SetLength(handle, lengthBytes);

        public void Flush() => flush(handle);

        public void Dispose() => handle.Dispose();
    }
}
