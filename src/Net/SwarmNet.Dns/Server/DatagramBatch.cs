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

    /// <summary>An answer that comes after its batch.</summary>
    public static void SendOne(FileDescriptor socket, ReadOnlySpan<byte> answer, ReadOnlySpan<byte> client)
    {
        using BorrowedFd fd = new(socket);
        fixed (byte* data = answer, name = client)
        {
            if (!answer.IsEmpty && sendto(fd, data, answer.Length, 0, (sockaddr*)name, client.Length) < 0)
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
            _headers[i].msg_hdr = new() { msg_name = &slot->Name, msg_namelen = sizeof(sockaddr_in6), msg_iov = &slot->Vector, msg_iovlen = 1 };
        }

        _answers = 0;
        return _received = Math.Max(0, recvmmsg(socket, _headers, Capacity, MSG_WAITFORONE, null));
    }

    public ReadOnlySpan<byte> Query(int index) => new(_slots[index].Data, (int)_headers[index].msg_len);

    public ReadOnlySpan<byte> Sender(int index) => new(&_slots[index].Name, (int)(uint)_headers[index].msg_hdr.msg_namelen);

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
        public sockaddr_in6 Name;
        public fixed byte Data[DnsServerOptions.MaxQueryLength];
    }
}
