using System.Net.Sockets;
using System.Text;
using Tmds.Linux;
using static SwarmNet.Linux.LibCExtras;
using static Tmds.Linux.LibC;

namespace SwarmNet.Linux;

/// <summary>
/// A network namespace, held open by a descriptor. Entering one is possible only through <see cref="Run{T}"/>: the work runs on a
/// dedicated thread that goes in, makes raw system calls, comes home, and only then hands over the result; or, for work that waits, through
/// <see cref="RunApartAsync{T}"/>. Sockets made inside belong to that namespace for their whole life and can be used from any thread afterwards.
/// </summary>
[SupportedOSPlatform("linux")]
public sealed partial class NetworkNamespace : IDisposable
{
    private readonly FileDescriptor _fd;
    private ulong _cookie;

    private NetworkNamespace(FileDescriptor fd, string path)
    {
        _fd = fd;
        Path = path;
        Id = Inode(fd, path);
    }

    /// <summary>Where it was opened; for messages.</summary>
    public string Path { get; }

    /// <summary>The inode of the namespace: unique among those alive, what <c>readlink /proc/self/ns/net</c> shows in brackets.</summary>
    public ulong Id { get; }

    /// <summary>The number by which BPF programs know it (SO_NETNS_COOKIE, Linux 5.14): unlike <see cref="Id"/> never given to another while the kernel runs.</summary>
    /// <exception cref="LinuxException">The kernel is older.</exception>
    public ulong Cookie => _cookie != 0 ? _cookie : _cookie = ReadCookie();

    /// <summary>The descriptor, for IFLA_NET_NS_FD and setns(2). Owned by this object.</summary>
    public FileDescriptor Descriptor => _fd;

    /// <summary>
    /// Makes a new namespace and pins it by a bind mount on <paramref name="path"/> (created as an empty file, with its folder).
    /// Throws <see cref="LinuxException"/> with EEXIST when the file is already there.
    /// </summary>
    /// <param name="path">For example <c>/run/netns/a</c>.</param>
    /// <param name="loopbackUp">Brings <c>lo</c> up, without which 127.0.0.1 does not answer.</param>
    public static unsafe NetworkNamespace Create(string path, bool loopbackUp = true)
    {
        CreateFolderOf(path);

        // Not open(O_EXCL): that one follows a namespace mounted here and succeeds (seen on Linux 6.18).
        FileNodes.Make(path, S_IFREG);

        try
        {
            NamespaceThread.Shared.Run<int>(null, () =>
            {
                if (unshare(CLONE_NEWNET) != 0)
                {
                    LinuxException.ThrowLast("unshare network namespace");
                }

                if (loopbackUp)
                {
                    BringLoopbackUp();
                }

                MountTable.Bind("/proc/thread-self/ns/net", path);
                return 0;
            });
            return Open(path);
        }
        catch
        {
            using CString name = new(path);
            _ = unlink(name);
            throw;
        }
    }

    /// <summary>
    /// Opens the namespace that is pinned at <paramref name="path"/>, or creates it: for programs that restart. An empty file that a reboot
    /// or a crash left there is replaced. Concurrent callers, also in other processes, get the same namespace.
    /// </summary>
    /// <param name="path">For example <c>/run/netns/a</c>.</param>
    /// <param name="loopbackUp">Brings <c>lo</c> up in a new namespace.</param>
    /// <exception cref="LinuxException">Something else is at that path, or the caller lacks CAP_SYS_ADMIN.</exception>
    public static NetworkNamespace OpenOrCreate(string path, bool loopbackUp = true)
    {
        using FolderLock held = new(CreateFolderOf(path));
        if (System.IO.Path.Exists(path))
        {
            try
            {
                return Open(path);
            }
            catch (LinuxException error) when (error.Errno == Errno.EINVAL && IsEmptyFile(path))
            {
                // Fails with EBUSY if this is the pin of another kind of namespace.
                Unlink(path);
            }
        }

        return Create(path, loopbackUp);
    }

    /// <summary>Makes a new namespace that ends with this object and the sockets made in it, or with the process. Its <c>lo</c> is down.</summary>
    public static NetworkNamespace CreateUnpinned()
    {
        FileDescriptor fd = NamespaceThread.Shared.Run(null, static () => unshare(CLONE_NEWNET) == 0
            ? FileDescriptor.Open("/proc/thread-self/ns/net", O_RDONLY)
            : throw new LinuxException("unshare network namespace", LinuxException.LastErrno));

        // Closing it deletes the namespace's links, and their peers elsewhere.
        fd.KeepUntilDisposed();
        return new(fd, "an unpinned namespace");
    }

    /// <summary>Opens a pinned namespace, or one of a process (<c>/proc/PID/ns/net</c>).</summary>
    public static NetworkNamespace Open(string path) =>
        new(FileDescriptor.Open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY), path); // a named pipe would block

    /// <summary>Opens the namespace that the process itself lives in.</summary>
    public static NetworkNamespace OpenCurrent() => Open("/proc/self/ns/net");

    /// <summary>
    /// Removes the pin at <paramref name="path"/>; the namespace dies with its last process and descriptor. Absence is not an error.
    /// </summary>
    /// <exception cref="LinuxException">Something other than a network namespace or an empty file is there. It is left alone.</exception>
    public static void Delete(string path)
    {
        if (!System.IO.Path.Exists(path))
        {
            return;
        }

        using FolderLock held = new(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(path)) ?? "/");
        if (IsPin(path))
        {
            MountTable.Unmount(path);
        }
        else if (System.IO.Path.Exists(path) && !IsEmptyFile(path))
        {
            throw new LinuxException($"delete {path}, which is not a network namespace", Errno.EINVAL);
        }

        // An empty file is left by a reboot, or by a Create that was interrupted between its two steps.
        Unlink(path);
    }

    /// <summary>
    /// Runs <paramref name="rawSyscallsOnly"/> inside this namespace and returns its result, or throws what it threw. Blocks for some
    /// 30 µs plus the work. The delegate may call <see cref="Tmds.Linux.LibC"/> and nothing that could start a thread: no tasks, no async IO, no
    /// <c>Process</c>, no <c>HttpClient</c>.
    /// </summary>
    public T Run<T>(Func<T> rawSyscallsOnly) => NamespaceThread.Shared.Run(_fd, rawSyscallsOnly);

    /// <summary>As <see cref="Run{T}"/>, without blocking the caller.</summary>
    public Task<T> RunAsync<T>(Func<T> rawSyscallsOnly) => NamespaceThread.Shared.RunAsync(_fd, rawSyscallsOnly);

    /// <summary>
    /// As <see cref="RunAsync{T}"/>, on a thread of its own that ends afterwards: for work that waits for somebody, which would hold up all others'. Beside
    /// <see cref="Tmds.Linux.LibC"/> it may use sockets by their synchronous calls, and timers.
    /// </summary>
    public Task<T> RunApartAsync<T>(Func<T> work)
    {
        // With its first socket and its first timer the runtime starts threads that it keeps: they are to be born at home.
        new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp).Dispose();
        new Timer(static _ => { }, null, 1, Timeout.Infinite).Dispose();
        return NamespaceThread.Shared.RunApartAsync(
            "netns-apart",
            () =>
            {
                using BorrowedFd target = new(_fd);
                return setns(target, CLONE_NEWNET) == 0 ? work() : throw new LinuxException($"enter {Path}", LinuxException.LastErrno);
            },
            static result => result);
    }

    /// <summary>Opens a socket inside this namespace (close-on-exec is added).</summary>
    public FileDescriptor OpenSocket(int domain, int type, int protocol) =>
        Run(() => FileDescriptor.OpenSocket(domain, type, protocol));

    /// <summary>As <c>new Socket(family, type, protocol)</c> inside this namespace: it binds, connects and listens there, from any thread.</summary>
    /// <param name="family">IPv4, IPv6, or Unix, whose abstract names belong to the namespace. For others there is <see cref="OpenSocket"/>.</param>
    /// <param name="type">Stream, datagram, sequenced packets or raw.</param>
    /// <param name="protocol">The usual one of the type by default: TCP for a stream, UDP for datagrams.</param>
    /// <exception cref="ArgumentOutOfRangeException">Another family or type.</exception>
    /// <exception cref="LinuxException">The kernel has no such sockets.</exception>
    public Socket CreateSocket(AddressFamily family, SocketType type, ProtocolType protocol = ProtocolType.Unspecified)
    {
        int domain = family switch
        {
            AddressFamily.InterNetwork => AF_INET,
            AddressFamily.InterNetworkV6 => AF_INET6,
            AddressFamily.Unix => AF_UNIX,
            _ => throw new ArgumentOutOfRangeException(nameof(family), family, "The family must be InterNetwork, InterNetworkV6 or Unix; OpenSocket takes any."),
        };
        int kind = type switch
        {
            SocketType.Stream => SOCK_STREAM,
            SocketType.Dgram => SOCK_DGRAM,
            SocketType.Seqpacket => SOCK_SEQPACKET,
            SocketType.Raw => SOCK_RAW,
            _ => throw new ArgumentOutOfRangeException(nameof(type), type, "The type must be Stream, Dgram, Seqpacket or Raw; OpenSocket takes any."),
        };

        // ProtocolType has IANA's numbers, as the kernel does.
        var socket = new Socket(new SafeSocketHandle(OpenSocket(domain, kind, (int)protocol).Release(), ownsHandle: true));
        if (family == AddressFamily.InterNetworkV6 && type != SocketType.Raw)
        {
            socket.DualMode = false; // as .NET makes them, whatever net.ipv6.bindv6only says
        }

        return socket;
    }

    /// <summary>
    /// Writes a sysctl of this namespace, as sysctl(8) names it: <c>net.ipv4.ip_forward</c>, or with slashes where an interface name
    /// has a dot (<c>net/ipv4/conf/eth0.5/rp_filter</c>).
    /// </summary>
    public void SetSysctl(string name, string value)
    {
        string path = SysctlPath(name);
        byte[] pathBytes = Encoding.UTF8.GetBytes(path + '\0');
        byte[] valueBytes = Encoding.UTF8.GetBytes(value);
        Errno error = Run(() => WriteFile(pathBytes, valueBytes));
        if (error != Errno.None)
        {
            throw new LinuxException($"write {value} to {path}", error);
        }
    }

    /// <summary>
    /// Reads a sysctl of this namespace, named as for <see cref="SetSysctl"/>, without the line's end; at most 255 bytes. Null when the kernel
    /// or the interface has none of that name.
    /// </summary>
    public string? TryGetSysctl(string name)
    {
        string path = SysctlPath(name);
        byte[] pathBytes = Encoding.UTF8.GetBytes(path + '\0');
        byte[] buffer = new byte[255];
        (Errno error, int length) = Run(() => ReadFile(pathBytes, buffer));
        return error switch
        {
            Errno.None => Encoding.UTF8.GetString(buffer, 0, length).TrimEnd('\n'),
            Errno.ENOENT => null,
            _ => throw new LinuxException($"read {path}", error),
        };
    }

    /// <summary>Reads a file of this namespace's <c>/proc/net</c>, for example <c>snmp</c> (<c>proc(5)</c>); at most 16 KiB of it. Null when the kernel has none of that name.</summary>
    public string? TryReadProcNet(string name)
    {
        // Not /proc/net, which is the one of the process's first thread.
        string path = "/proc/thread-self/net/" + name;
        byte[] pathBytes = Encoding.UTF8.GetBytes(path + '\0');
        byte[] buffer = new byte[16384];
        (Errno error, int length) = Run(() => ReadFile(pathBytes, buffer));
        return error switch
        {
            Errno.None => Encoding.UTF8.GetString(buffer, 0, length),
            Errno.ENOENT => null,
            _ => throw new LinuxException($"read {path}", error),
        };
    }

    /// <inheritdoc/>
    public void Dispose() => _fd.Dispose();

    /// <inheritdoc/>
    public override string ToString() => $"{Path} (net:[{Id}])";

    internal static string SysctlPath(string name) =>
        "/proc/sys/" + (name.Contains('/', StringComparison.Ordinal) ? name : name.Replace('.', '/'));

    private static bool IsPin(string path)
    {
        try
        {
            Open(path).Dispose();
            return true;
        }
        catch (LinuxException error) when (error.Errno is Errno.EINVAL or Errno.ENOENT or Errno.ENXIO or Errno.EACCES)
        {
            return false;
        }
    }

    private static unsafe bool IsEmptyFile(string path)
    {
        using CString name = new(path);
        stat status;
        return lstat(name, &status) == 0 && (status.st_mode & S_IFMT) == S_IFREG && status.st_size == 0;
    }

    private static unsafe void Unlink(string path)
    {
        using CString name = new(path);
        if (unlink(name) != 0 && LinuxException.LastErrno != Errno.ENOENT)
        {
            LinuxException.ThrowLast($"unlink {path}");
        }
    }

    private static string CreateFolderOf(string path)
    {
        string folder = System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(path)) ?? "/";
        try
        {
            return Directory.CreateDirectory(folder).FullName;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new LinuxException($"create the folder {folder}", error switch
            {
                UnauthorizedAccessException => Errno.EACCES,
                DirectoryNotFoundException => Errno.ENOTDIR,
                { HResult: > 0 } => (Errno)error.HResult,
                _ => Errno.EIO,
            });
        }
    }

    private static unsafe Errno WriteFile(byte[] path, byte[] value)
    {
        fixed (byte* p = path)
        fixed (byte* v = value)
        {
            int fd = open(p, O_WRONLY | O_CLOEXEC, 0);
            if (fd < 0)
            {
                return LinuxException.LastErrno;
            }

            Errno error = write(fd, v, value.Length) == value.Length ? Errno.None : LinuxException.LastErrno;
            _ = close(fd);
            return error;
        }
    }

    private static unsafe (Errno Error, int Length) ReadFile(byte[] path, byte[] buffer)
    {
        fixed (byte* p = path)
        fixed (byte* b = buffer)
        {
            int fd = open(p, O_RDONLY | O_CLOEXEC, 0);
            if (fd < 0)
            {
                return (LinuxException.LastErrno, 0);
            }

            long length = read(fd, b, buffer.Length);
            Errno error = length >= 0 ? Errno.None : LinuxException.LastErrno;
            _ = close(fd);
            return (error, (int)length);
        }
    }

    private unsafe ulong ReadCookie()
    {
        using FileDescriptor socket = OpenSocket(AF_UNIX, SOCK_DGRAM, 0);
        ulong cookie;
        Tmds.Linux.socklen_t length = sizeof(ulong);
        return getsockopt(socket.Number, SOL_SOCKET, SO_NETNS_COOKIE, &cookie, &length) == 0 ? cookie : throw new LinuxException($"read the cookie of {Path}", LinuxException.LastErrno);
    }

    private static unsafe void BringLoopbackUp()
    {
        using FileDescriptor socket = FileDescriptor.OpenSocket(AF_INET, SOCK_DGRAM, 0);
        ifreq_flags request = default;
        "lo"u8.CopyTo(new Span<byte>(request.ifr_name, 16));
        request.ifr_flags = IFF_UP | IFF_RUNNING;
        if (ioctl(socket.Number, SIOCSIFFLAGS, &request) != 0)
        {
            LinuxException.ThrowLast("bring lo up");
        }
    }

    private static unsafe ulong Inode(FileDescriptor fd, string path)
    {
        stat status;
        if (ioctl(fd.Number, NS_GET_NSTYPE) != CLONE_NEWNET || fstat(fd.Number, &status) != 0)
        {
            fd.Dispose();
            throw new LinuxException($"{path} is not a network namespace", Errno.EINVAL);
        }

        return status.st_ino;
    }

    private static unsafe ulong InodeOfLink(string link)
    {
        // "net:[4026531833]"
        byte* buffer = stackalloc byte[64];
        using CString path = new(link);
        long length = readlink(path, buffer, 64);
        if (length < 0)
        {
            LinuxException.ThrowLast($"readlink {link}");
        }

        var text = new ReadOnlySpan<byte>(buffer, (int)length);
        int open = text.IndexOf((byte)'[');
        return open >= 0 && System.Buffers.Text.Utf8Parser.TryParse(text[(open + 1)..], out ulong inode, out _)
            ? inode
            : throw new LinuxException($"{link} is not a namespace", Errno.EINVAL);
    }
}
