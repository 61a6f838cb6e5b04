using SwarmNet.Linux;

namespace SwarmNet.Engine.Images;

/// <summary>One process's right to change a folder of images or containers. All its instances there share the lock.</summary>
internal sealed class StoreOwnership(string folder) : IDisposable
{
    // By device and inode. Its lock also guards each instance's key.
    private static readonly Dictionary<string, (FolderLock Lock, int Users)> s_held = [];

    private string? _key;

    /// <summary>Takes the right, and keeps it until this is disposed. False while another process has it.</summary>
    public bool TryAcquire()
    {
        lock (s_held)
        {
            if (_key is not null)
            {
                return true;
            }

            var key = $"{Containers.FolderIdentity.Of(folder)}";
            try
            {
                s_held[key] = s_held.TryGetValue(key, out var held) ? (held.Lock, held.Users + 1) : (new(folder, waits: false), 1);
            }
            catch (LinuxException error) when (error.Errno == Errno.EAGAIN)
            {
                return false;
            }

            _key = key;
            return true;
        }
    }

    public void Dispose()
    {
        lock (s_held)
        {
            if (_key is null || !s_held.Remove(_key, out var held))
            {
                return;
            }

            if (held.Users > 1)
            {
                s_held[_key] = (held.Lock, held.Users - 1);
            }
            else
            {
                held.Lock.Dispose();
            }

            _key = null;
        }
    }
}
