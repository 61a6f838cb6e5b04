using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Features.Bench.Load;

/// <summary>A blocking socket as a bare descriptor, because <see cref="Socket"/> allocates for each connection.</summary>
/// <param name="Fd">The descriptor; negative after a failed <see cref="Accept"/>.</param>
internal readonly unsafe record struct LoadSocket(int Fd) : IDisposable
{
    /// <summary>No call blocks for longer than this.</summary>
    public const int TimeoutSeconds = 5;

    /// <summary>Connects in the calling thread's network namespace. Closing resets the connection, so no port stays in TIME_WAIT.</summary>
    /// <exception cref="IOException">There is no connection.</exception>
    public static LoadSocket Connect(SocketAddress address, SocketType type)
    {
        while (true)
        {
            var family = address.Family == AddressFamily.InterNetwork ? AF_INET : AF_INET6;
            var made = new LoadSocket(socket(family, (type == SocketType.Stream ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC, 0));
            if (made.Fd < 0)
            {
                throw Failure("socket", errno);
            }

            made.Configure(type);
            made.Set(SOL_SOCKET, SO_LINGER, new linger { l_onoff = 1, l_linger = 0 });
            fixed (byte* target = address.Buffer.Span)
            {
                if (connect(made.Fd, (sockaddr*)target, address.Size) == 0)
                {
                    return made;
                }
            }

            var error = errno;
            made.Dispose();
            if (error != EINTR)
            {
                throw Failure("connect", error);
            }
        }
    }

    /// <summary>The exception for a call that has just returned <paramref name="result"/> instead of what was expected.</summary>
    public static IOException Unexpected(string call, int result) =>
        result < 0 ? Failure(call, -result) : new IOException($"{call}: the server closed the connection");

    /// <summary>Sets the timeouts, and for TCP turns Nagle's algorithm off. Accepted sockets inherit both.</summary>
    public void Configure(SocketType type)
    {
        var timeout = new Timeval(TimeoutSeconds, 0);
        Set(SOL_SOCKET, SO_RCVTIMEO, timeout);
        Set(SOL_SOCKET, SO_SNDTIMEO, timeout);
        if (type == SocketType.Stream)
        {
            Set(IPPROTO_TCP, TCP_NODELAY, 1);
        }
    }

    public LoadSocket Accept() => new(accept4(Fd, null, null, SOCK_CLOEXEC));

    /// <summary>Returns the number of bytes, or the negated error number.</summary>
    public int Send(ReadOnlySpan<byte> data)
    {
        fixed (byte* start = data)
        {
            int sent;
            do
            {
                sent = (int)send(Fd, start, data.Length, MSG_NOSIGNAL);
            }
            while (sent < 0 && errno == EINTR);
            return sent < 0 ? -errno : sent;
        }
    }

    /// <inheritdoc cref="Send"/>
    public int Receive(Span<byte> buffer)
    {
        fixed (byte* start = buffer)
        {
            int received;
            do
            {
                received = (int)recv(Fd, start, buffer.Length, 0);
            }
            while (received < 0 && errno == EINTR);
            return received < 0 ? -errno : received;
        }
    }

    /// <summary>Fills the buffer. Returns its length, 0 at the end of the stream, or the negated error number.</summary>
    public int Fill(Span<byte> buffer)
    {
        for (var filled = 0; filled < buffer.Length;)
        {
            var received = Receive(buffer[filled..]);
            if (received <= 0)
            {
                return received;
            }

            filled += received;
        }

        return buffer.Length;
    }

    /// <summary>The members of <c>struct tcp_info</c> that a report has; zeros if the kernel does not tell.</summary>
    public (uint Segments, uint Retransmissions, uint Mtu) ReadTcpInfo()
    {
        // The indexes of tcpi_pmtu, tcpi_total_retrans and tcpi_data_segs_out in linux/tcp.h, counted in words.
        const int TcpInfo = 11, Mtu = 15, Retransmissions = 25, Segments = 39, Words = 40;
        var words = stackalloc uint[Words];
        socklen_t length = Words * sizeof(uint);
        var isWhole = getsockopt(Fd, IPPROTO_TCP, TcpInfo, words, &length) == 0 && length == Words * sizeof(uint);
        return isWhole ? (words[Segments], words[Retransmissions], words[Mtu]) : default;
    }

    /// <summary>The bytes that the peer has acknowledged, also selectively, and the shortest round trip in seconds.</summary>
    public (long Bytes, double RoundTrip) ReadDelivery()
    {
        // The indexes of tcpi_snd_mss, tcpi_sacked, tcpi_bytes_acked and tcpi_min_rtt.
        const int TcpInfo = 11, SegmentBytes = 4, Sacked = 7, Acked = 30, RoundTrip = 37, Words = 40;
        var words = stackalloc uint[Words];
        socklen_t length = Words * sizeof(uint);
        if (getsockopt(Fd, IPPROTO_TCP, TcpInfo, words, &length) != 0 || length != Words * sizeof(uint))
        {
            return default;
        }

        var microseconds = words[RoundTrip] == uint.MaxValue ? 0 : words[RoundTrip];
        return (*(long*)(words + Acked) + ((long)words[Sacked] * words[SegmentBytes]), microseconds / 1e6);
    }

    public void EndSending() => _ = shutdown(Fd, SHUT_WR);

    /// <summary>Wakes the threads that wait on this socket.</summary>
    public void Interrupt() => _ = shutdown(Fd, SHUT_RDWR);

    public void Dispose() => _ = close(Fd);

    private static IOException Failure(string call, int error) => new(error == EAGAIN || error == EINPROGRESS
        ? $"{call}: no answer within {TimeoutSeconds} s"
        : $"{call}: {Marshal.GetPInvokeErrorMessage(error)}");

    private void Set<T>(int level, int name, T value)
        where T : unmanaged => _ = setsockopt(Fd, level, name, &value, sizeof(T));

    private readonly record struct Timeval(nint Seconds, nint Microseconds);
}
