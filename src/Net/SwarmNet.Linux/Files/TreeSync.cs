using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// Syncs a tree of files by syncfs(2). Create it before the first write: a descriptor that is opened later does not hear of a write error
/// which another caller on that file system has been told of, such as the pull of another layer.
/// </summary>
[SupportedOSPlatform("linux")]
internal sealed class TreeSync(string folder) : IDisposable
{
    private readonly FileDescriptor _descriptor = FileDescriptor.Open(folder, O_RDONLY);

    /// <summary>Returns when everything on the folder's file system is on disk.</summary>
    public void Flush()
    {
        if (syncfs(_descriptor.Number) != 0)
        {
            LinuxException.ThrowLast($"sync {folder} to disk");
        }
    }

    public void Dispose() => _descriptor.Dispose();
}
