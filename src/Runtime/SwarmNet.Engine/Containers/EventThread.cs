using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using SwarmNet.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Containers;

/// <summary>
/// One thread that waits for the kernel on behalf of all containers: ends of processes (pidfd) and changes in folders (inotify).
/// Callbacks run on that thread and must not block.
/// </summary>
internal sealed class EventThread : IDisposable
{
    private readonly ConcurrentDictionary<ulong, Action> _ready = new();
    private readonly ConcurrentDictionary<int, Action<string>> _folders = new();
    private readonly Epoll _epoll = new();
    private readonly FileDescriptor _inotify = new FileDescriptor(inotify_init1(IN_CLOEXEC | IN_NONBLOCK)).OrThrow("inotify_init1");
    private readonly FileDescriptor _wake = new FileDescriptor(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)).OrThrow("eventfd");
    private readonly Thread _thread;
    private ulong _lastKey;
    private volatile bool _isDisposed;

    public EventThread()
    {
        Add(_inotify, ReadFolders);
        Add(_wake, () => { });
        _thread = new Thread(Run) { IsBackground = true, Name = "container events" };
        _thread.Start();
    }

    /// <summary>Completes when the process has ended, and leaves it to be reaped. It must not be disposed until then.</summary>
    public async Task WaitForExitAsync(PidFd process, CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var key = Add(process.Descriptor, () => ended.TrySetResult());
        try
        {
            await ended.Task.WaitAsync(cancellationToken);
        }
        finally
        {
            _ready.TryRemove(key, out _);
            _epoll.Remove(process.Descriptor);
        }
    }

    /// <summary>Calls back with the name of every file in the folder that was written, closed after writing, or moved in.</summary>
    /// <returns>Ends the watch.</returns>
    public unsafe IDisposable WatchFolder(string folder, Action<string> changed)
    {
        using BorrowedFd inotify = new(_inotify);
        using CString path = new(folder);
        var watch = inotify_add_watch(inotify, path, IN_MODIFY | IN_CLOSE_WRITE | IN_MOVED_TO);
        if (watch < 0)
        {
            LinuxException.ThrowLast($"inotify_add_watch {folder}");
        }

        _folders[watch] = changed;
        return new Watch(this, watch);
    }

    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        Wake();
        _thread.Join();
        _inotify.Dispose();
        _wake.Dispose();
        _epoll.Dispose();
    }

    private unsafe void Wake()
    {
        ulong one = 1;
        _ = write(_wake.Number, &one, sizeof(ulong));
    }

    private ulong Add(SafeHandle handle, Action ready)
    {
        var key = Interlocked.Increment(ref _lastKey);
        _ready[key] = ready;
        _epoll.Add(handle, EPOLLIN, key);
        return key;
    }

    private void Run()
    {
        Span<ulong> keys = stackalloc ulong[64];
        while (!_isDisposed)
        {
            var count = _epoll.Wait(keys, -1);
            for (var i = 0; i < count; i++)
            {
                if (_ready.TryGetValue(keys[i], out var ready))
                {
                    Call(ready);
                }
            }
        }
    }

    // One container's bad file must not end the daemon: callbacks only say "look again", and the next one will.
    private static void Call(Action callback)
    {
        try
        {
            callback();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
        }
    }

    private unsafe void ReadFolders()
    {
        // | wd i32 | mask u32 | cookie u32 | length u32 | name, padded with zeros to length |
        const int BufferBytes = 8192;
        var buffer = stackalloc byte[BufferBytes];
        while ((int)read(_inotify.Number, buffer, BufferBytes) is var count and > 0)
        {
            for (var rest = new ReadOnlySpan<byte>(buffer, count); rest.Length >= 16;)
            {
                var length = BinaryPrimitives.ReadInt32LittleEndian(rest[12..]);
                if (_folders.TryGetValue(BinaryPrimitives.ReadInt32LittleEndian(rest), out var changed))
                {
                    var name = Encoding.UTF8.GetString(rest.Slice(16, length)).TrimEnd('\0');
                    Call(() => changed(name));
                }

                rest = rest[(16 + length)..];
            }
        }
    }

    private sealed class Watch(EventThread owner, int watch) : IDisposable
    {
        public void Dispose()
        {
            if (owner._folders.TryRemove(watch, out _) && !owner._isDisposed)
            {
                using BorrowedFd inotify = new(owner._inotify);
                _ = inotify_rm_watch(inotify, watch);
            }
        }
    }
}
