using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Portable;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Daemon.Sockets;

/// <summary>A listening unix socket and its file. Disposing closes this process's descriptor and leaves the file.</summary>
/// <param name="Path">Where it was bound.</param>
/// <param name="Inode">Of the file that binding made. The socket pins it, so no other file gets the number.</param>
/// <param name="Descriptor">Owned by this object.</param>
internal sealed record ListeningSocket(string Path, ulong Inode, FileDescriptor Descriptor) : IDisposable
{
    // The kernel lowers it to net.core.somaxconn.
    private const int Backlog = 4096;

    /// <summary>False when the file was removed or replaced.</summary>
    public bool IsAtPath => InodeOf(Path) == Inode;

    /// <summary>Replaces the file at the path with a socket for its owner alone. Throws <see cref="IOException"/>.</summary>
    public static unsafe ListeningSocket Bind(string path, int type)
    {
        File.Delete(path);
        var address = new UnixDomainSocketEndPoint(path).Serialize();
        using var opened = FileDescriptor.OpenSocket(AF_UNIX, type, 0);
        fixed (byte* name = address.Buffer.Span)
        {
            if (bind(opened.Number, (sockaddr*)name, address.Size) != 0)
            {
                throw new IOException($"cannot listen on {path} ({LinuxException.LastErrno}): its folder must exist and be writable");
            }
        }

        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var socket = new ListeningSocket(path, InodeOf(path), new FileDescriptor(opened.Release()));
        socket.Listen();
        return socket;
    }

    /// <summary>Zero when there is no such file.</summary>
    public static ulong InodeOf(string path) => FileNodes.TryGetStatus(path)?.stx_ino ?? 0;

    /// <summary>Makes this process the one that new clients see as their peer (SO_PEERCRED). Waiting connections stay.</summary>
    public void Listen()
    {
        if (listen(Descriptor.Number, Backlog) != 0)
        {
            throw new IOException($"cannot listen on {Path} ({LinuxException.LastErrno})");
        }
    }

    /// <summary>Removes the file and Docker's link to it, unless another socket has taken the path.</summary>
    public void Unlink()
    {
        if (IsAtPath)
        {
            DockerSocket.Release(DockerSocket.DefaultPath, Path);
            File.Delete(Path);
        }
    }

    /// <summary>Whether a process other than a keeper listens there.</summary>
    public static bool IsServed(string path)
    {
        // The timeout bounds the wait for room in a full backlog.
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { SendTimeout = 1000 };
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
            return !LinuxListener.IsKeeper(probe);
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode is SocketError.WouldBlock or SocketError.TimedOut or SocketError.ProtocolType;
        }
    }

    public void Dispose() => Descriptor.Dispose();
}
