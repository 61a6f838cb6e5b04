using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Dns;

/// <summary>Datagrams of one recvmmsg(2), and the answers that take their places for one sendmmsg(2). For one thread.</summary>
[SupportedOSPlatform("linux")]
internal sealed unsafe partial class DatagramBatch : IDisposable
{
    public const int Capacity = 32;

    // sys/socket.h
    private const int MSG_WAITFORONE = 0x10000;

    private readonly Slot* _slots = (Slot*)NativeMemory.AllocZeroed(Capacity, (nuint)sizeof(Slot));
    private readonly mmsghdr* _headers = (mmsghdr*)NativeMemory.AllocZeroed(Capacity, (nuint)sizeof(mmsghdr));
    private int _received = Capacity;
    private int _answers;

    /// <summary>
    /// Sends an answer that comes after its batch, with copies of its query's <see cref="Sender"/> and <see cref="Source"/>.
    /// </summary>
    public static void SendOne(SafeHandle socket, ReadOnlySpan<byte> answer, ReadOnlySpan<byte> client, ReadOnlySpan<byte> source)
    {
        using BorrowedFd fd = new(socket);
        fixed (byte* data = answer, name = client, control = source)
        {
            iovec vector = new() { iov_base = data, iov_len = answer.Length };
            msghdr header = new() { msg_name = name, msg_namelen = client.Length, msg_iov = &vector, msg_iovlen = 1 };
            header.msg_control = control;
            header.msg_controllen = (uint)source.Length;
            if (!answer.IsEmpty && sendmsg(fd, &header, 0) < 0)
            {
                DnsTelemetry.Dropped("socket");
            }
        }
    }

    /// <summary>On a socket that blocks it waits for the first datagram only.</summary>
    public int Receive(int socket)
    {
        for (var i = 0; i < _received; i++)
        {
            var slot = _slots + i;
            slot->Vector = new() { iov_base = slot->Data, iov_len = DnsServerOptions.MaxQueryLength };
            _headers[i].msg_hdr = new()
            {
                msg_name = &slot->Name,
                msg_namelen = sizeof(sockaddr_in6),
                msg_iov = &slot->Vector,
                msg_iovlen = 1,
                msg_control = &slot->Control,
                msg_controllen = (uint)sizeof(PacketInfo),
            };
        }

        _answers = 0;
        _received = Math.Max(0, recvmmsg(socket, _headers, Capacity, MSG_WAITFORONE, null));
        for (var i = 0; i < _received; i++)
        {
            if (!Source(i).IsEmpty)
            {
                _slots[i].Control.LeaveInterfaceToRouting();
            }
        }

        return _received;
    }

    public ReadOnlySpan<byte> Query(int index) => new(_slots[index].Data, (int)_headers[index].msg_len);

    public ReadOnlySpan<byte> Sender(int index) => new(&_slots[index].Name, (int)(uint)_headers[index].msg_hdr.msg_namelen);

    /// <summary>
    /// The control message that names the address which was asked, and makes the answer leave from it. Empty unless the socket has
    /// IP_PKTINFO or IPV6_RECVPKTINFO, as one on a wildcard address needs.
    /// </summary>
    public ReadOnlySpan<byte> Source(int index) => new(&_slots[index].Control, (int)_headers[index].msg_hdr.msg_controllen);

    /// <summary>In rising order: this datagram and those before it cannot be read any more.</summary>
    public void Answer(int index, ReadOnlySpan<byte> answer)
    {
        if (!answer.IsEmpty)
        {
            answer.CopyTo(new(_slots[index].Data, DnsServerOptions.MaxQueryLength));
            _slots[index].Vector.iov_len = answer.Length;
            _headers[_answers++] = _headers[index];
        }
    }

    public void Send(int socket)
    {
        for (var done = 0; done < _answers;)
        {
            // An error is the first one's, a forged sender for example: the others still go.
            var sent = sendmmsg(socket, _headers + done, _answers - done, 0);
            done += Math.Max(sent, 1);
            if (sent < 0)
            {
                DnsTelemetry.Dropped("socket");
            }
        }
    }

    public void Dispose()
    {
        NativeMemory.Free(_slots);
        NativeMemory.Free(_headers);
    }

    [LibraryImport("libc")]
    private static partial int recvmmsg(int sockfd, mmsghdr* msgvec, int vlen, int flags, void* timeout);

    [LibraryImport("libc")]
    private static partial int sendmmsg(int sockfd, mmsghdr* msgvec, int vlen, int flags);

    private struct Slot
    {
        public iovec Vector;
        public PacketInfo Control;
        public sockaddr_in6 Name;
        public fixed byte Data[DnsServerOptions.MaxQueryLength];
    }

    /// <summary>A control message with <c>in_pktinfo</c> (interface, two addresses) or <c>in6_pktinfo</c> (address, interface).</summary>
    private struct PacketInfo
    {
        public cmsghdr Header;
        public fixed byte Data[24];

        /// <summary>The way back need not be the way that the query came, except from a link-local address.</summary>
        public void LeaveInterfaceToRouting()
        {
            var isIPv4 = Header.cmsg_level == IPPROTO_IP;
            if (isIPv4 || Data[0] != 0xfe || (Data[1] & 0xc0) != 0x80)
            {
                MemoryMarshal.CreateSpan(ref Data[isIPv4 ? 0 : 16], sizeof(int)).Clear();
            }
        }
    }
}
