using Google.Protobuf;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Engine.Names;

/// <summary>
/// Messages on a unix stream socket, each after its length, with up to two descriptors (SCM_RIGHTS, unix(7)). Blocks; throws <see cref="IOException"/> when the other
/// side is gone or too slow.
/// </summary>
internal sealed unsafe class ResolverChannel(FileDescriptor socket) : IDisposable
{
    private const int ControlBytes = 24;
    private const int PatienceSeconds = 20;

    public static (ResolverChannel, ResolverChannel) Pair()
    {
        var ends = stackalloc int[2];
        Check(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends));
        return (new(new(ends[0])), new(new(ends[1])));
    }

    public static FileDescriptor Listen(string path) => Open(path, isListener: true);

    public static ResolverChannel Connect(string path) => new(Open(path, isListener: false));

    /// <summary>Null when nobody has come within a second, or somebody who is not root.</summary>
    public static ResolverChannel? Accept(int listener)
    {
        pollfd asked = new() { fd = listener, events = POLLIN };
        var isWaiting = LibCExtras.poll_with_errno(&asked, 1, 1000) == 1;
        var accepted = new FileDescriptor(isWaiting ? accept4(listener, null, null, SOCK_CLOEXEC) : -1);
        ucred peer;
        socklen_t length = sizeof(ucred);
        if (getsockopt(accepted.Number, SOL_SOCKET, SO_PEERCRED, &peer, &length) == 0 && peer.uid == 0)
        {
            return new(accepted);
        }

        accepted.Dispose();
        return null;
    }

    public void Send(ResolverMessage message, params ReadOnlySpan<FileDescriptor> descriptors)
    {
        var frame = new byte[sizeof(int) + message.CalculateSize()];
        BitConverter.TryWriteBytes(frame, frame.Length - sizeof(int));
        message.WriteTo(frame.AsSpan(sizeof(int)));
        var control = stackalloc byte[ControlBytes];

        // Not by Tmds.LibC's CMSG_LEN, with which the padding after one descriptor goes along as descriptor 0.
        *(cmsghdr*)control = new() { cmsg_level = SOL_SOCKET, cmsg_type = SCM_RIGHTS, cmsg_len = sizeof(cmsghdr) + (descriptors.Length * sizeof(int)) };
        for (var i = 0; i < descriptors.Length; i++)
        {
            ((int*)CMSG_DATA((cmsghdr*)control))[i] = descriptors[i].Number;
        }

        Transfer(frame, descriptors.IsEmpty ? null : control, isSending: true);
    }

    /// <summary>The descriptors are the caller's.</summary>
    public (ResolverMessage Message, FileDescriptor[] Descriptors) Receive()
    {
        var control = stackalloc byte[ControlBytes];
        int length;
        Transfer(new(&length, sizeof(int)), control, isSending: false);
        var header = (cmsghdr*)control;
        var numbers = new Span<int>(CMSG_DATA(header), header->cmsg_type == SCM_RIGHTS ? ((int)header->cmsg_len - sizeof(cmsghdr)) / sizeof(int) : 0);
        var descriptors = Array.ConvertAll(numbers.ToArray(), number => new FileDescriptor(number));
        var body = new byte[length];
        Transfer(body, null, isSending: false);
        return (ResolverMessage.Parser.ParseFrom(body), descriptors);
    }

    public void Dispose() => socket.Dispose();

    private static FileDescriptor Open(string path, bool isListener)
    {
        // By way of its folder's descriptor: an address has room for 107 bytes.
        using var folder = FileDescriptor.Open(Path.GetDirectoryName(path)!, O_PATH);
        var address = new System.Net.Sockets.UnixDomainSocketEndPoint($"/proc/self/fd/{folder.Number}/{Path.GetFileName(path)}").Serialize();
        using var opened = FileDescriptor.OpenSocket(AF_UNIX, SOCK_STREAM, 0);
        var patience = new LibCExtras.timeval { tv_sec = PatienceSeconds };
        fixed (byte* name = address.Buffer.Span)
        {
            if (isListener)
            {
                Check(bind(opened.Number, (sockaddr*)name, address.Size));
                Check(listen(opened.Number, 8));
            }
            else
            {
                Check(setsockopt(opened.Number, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(LibCExtras.timeval)));
                Check(setsockopt(opened.Number, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(LibCExtras.timeval)));
                Check(connect(opened.Number, (sockaddr*)name, address.Size));
            }
        }

        return new(opened.Release());
    }

    private static int Check(int result) => result >= 0 ? result : throw new IOException($"the resolver process does not answer ({LinuxException.LastErrno})");

    private void Transfer(Span<byte> bytes, byte* control, bool isSending)
    {
        while (!bytes.IsEmpty)
        {
            fixed (byte* start = bytes)
            {
                iovec vector = new() { iov_base = start, iov_len = bytes.Length };
                msghdr header = new() { msg_iov = &vector, msg_iovlen = 1, msg_control = control, msg_controllen = control is null ? 0 : ControlBytes };
                var done = (int)(isSending ? sendmsg(socket.Number, &header, MSG_NOSIGNAL) : recvmsg(socket.Number, &header, MSG_CMSG_CLOEXEC));
                if (done >= 0 || errno != EINTR)
                {
                    bytes = Check(done) > 0 ? bytes[done..] : throw new IOException("the resolver process has ended");
                    control = null;
                }
            }
        }
    }
}
