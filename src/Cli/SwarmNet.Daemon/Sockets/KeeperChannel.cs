using System.Globalization;
using System.Net.Sockets;
using System.Text;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Daemon.Sockets;

/// <summary>
/// The connection between a daemon and a <see cref="SocketKeeper"/> (SOCK_SEQPACKET). A list of sockets is one message "INODE PATH" with
/// a descriptor (SCM_RIGHTS) for each, then a message without a descriptor. After the list, any message from the daemon ends the keeper.
/// A daemon meets the keeper of the release before it, so this format must not change.
/// </summary>
internal sealed unsafe class KeeperChannel(FileDescriptor connection) : IDisposable
{
    private const int ControlBytes = 24; // CMSG_SPACE(sizeof(int))
    private const int MaxMessageBytes = 256; // 20 digits, a space and sun_path
    private const int TimeoutSeconds = 20;

    public int Number => connection.Number;

    /// <summary>Null when no keeper listens there.</summary>
    public static KeeperChannel? TryConnect(string path)
    {
        var address = new UnixDomainSocketEndPoint(path).Serialize();
        using var opened = FileDescriptor.OpenSocket(AF_UNIX, SOCK_SEQPACKET, 0);
        var timeout = new LibCExtras.timeval { tv_sec = TimeoutSeconds };
        _ = setsockopt(opened.Number, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(LibCExtras.timeval));
        _ = setsockopt(opened.Number, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(LibCExtras.timeval));
        fixed (byte* name = address.Buffer.Span)
        {
            return connect(opened.Number, (sockaddr*)name, address.Size) == 0 ? new(new FileDescriptor(opened.Release())) : null;
        }
    }

    /// <summary>False when the other side is gone.</summary>
    public bool TrySend(IEnumerable<ListeningSocket> sockets) =>
        sockets.All(socket => TrySend(string.Create(CultureInfo.InvariantCulture, $"{socket.Inode} {socket.Path}"), socket.Descriptor))
        && TrySend("end", null);

    /// <summary>The sockets that arrive before the list ends, the other side goes or the timeout passes. They are the caller's.</summary>
    public List<ListeningSocket> ReceiveSockets()
    {
        List<ListeningSocket> sockets = [];
        while (Receive() is (var text, { } descriptor))
        {
            var parts = text.Split(' ', 2);
            sockets.Add(new ListeningSocket(parts[1], ulong.Parse(parts[0], CultureInfo.InvariantCulture), descriptor));
        }

        return sockets;
    }

    /// <summary>For the keeper, once the connection is readable: true when it is dismissed, false when the daemon is gone.</summary>
    public bool ReceiveDismissal() => Receive().Text.Length > 0;

    /// <summary>Has the keeper close its descriptors and end without removing any file, and waits for that.</summary>
    public void Dismiss()
    {
        if (TrySend("quit", null))
        {
            Receive().Descriptor?.Dispose();
        }
    }

    public void Dispose() => connection.Dispose();

    private bool TrySend(string text, FileDescriptor? descriptor)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var control = stackalloc byte[ControlBytes];
        *(cmsghdr*)control = new() { cmsg_level = SOL_SOCKET, cmsg_type = SCM_RIGHTS, cmsg_len = sizeof(cmsghdr) + sizeof(int) };
        *(int*)CMSG_DATA((cmsghdr*)control) = descriptor?.Number ?? -1;
        fixed (byte* start = bytes)
        {
            iovec vector = new() { iov_base = start, iov_len = bytes.Length };
            msghdr header = new() { msg_iov = &vector, msg_iovlen = 1, msg_control = control };
            header.msg_controllen = descriptor is null ? 0 : ControlBytes;
            int sent;
            do
            {
                sent = (int)sendmsg(Number, &header, MSG_NOSIGNAL);
            }
            while (sent < 0 && errno == EINTR);
            return sent > 0;
        }
    }

    private (string Text, FileDescriptor? Descriptor) Receive()
    {
        var data = stackalloc byte[MaxMessageBytes];
        var control = stackalloc byte[ControlBytes];
        iovec vector = new() { iov_base = data, iov_len = MaxMessageBytes };
        msghdr header = new() { msg_iov = &vector, msg_iovlen = 1, msg_control = control, msg_controllen = ControlBytes };
        int length;
        do
        {
            length = (int)recvmsg(Number, &header, MSG_CMSG_CLOEXEC);
        }
        while (length < 0 && errno == EINTR);
        if (length <= 0)
        {
            return ("", null);
        }

        var rights = CMSG_FIRSTHDR(&header);
        return (Encoding.UTF8.GetString(data, length), rights is null ? null : new FileDescriptor(*(int*)CMSG_DATA(rights)));
    }
}
