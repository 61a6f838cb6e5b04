using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Overlay.Probes;

/// <summary>
/// Test frames through a <see cref="ProbeTunnel"/>, one way: nothing is answered, and the kernel keeps what arrives until <see cref="Collect"/>. So a loss has a
/// direction, and a busy process causes none. A frame is a UDP datagram: token (8 bytes), sender (2), whether its checksum was offloaded (1), zeros.
/// </summary>
public sealed class ProbeSocket : IDisposable
{
    /// <summary>Smallest tunnel packet, IP header included.</summary>
    public const int MinBytes = 128;

    /// <summary>Largest tunnel packet: that of jumbo frames.</summary>
    public const int MaxBytes = 9216;

    private const int InnerHeaderBytes = 20 + 8;
    private const int SenderOffset = 8;
    private const int OffloadedOffset = 10;
    private const int QueueBytes = 16 << 20;
    private const int MaxFramesAtOnce = 1 << 16;

    private readonly ProbeTunnel _tunnel;
    private readonly Socket _socket;
    private readonly ulong _token;
    private readonly Dictionary<ushort, HeardFrames> _heard = [];

    internal ProbeSocket(ProbeTunnel tunnel, NetworkNamespace ns, ulong token)
    {
        (_tunnel, _token) = (tunnel, token);
        using FileDescriptor fd = ns.OpenSocket(AF_INET, SOCK_DGRAM, 0);
        _socket = new Socket(new SafeSocketHandle(fd.Release(), ownsHandle: true)) { Blocking = false };
        try
        {
            AttachFilter();
            SetQueue(SO_RCVBUFFORCE, SO_RCVBUF);
            // Frames for a host that does not answer ARP wait at this socket's cost.
            SetQueue(SO_SNDBUFFORCE, SO_SNDBUF);
            Set(IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE);
            _socket.Bind(new IPEndPoint(IPAddress.Any, 0));
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
    }

    /// <summary>Its UDP port inside the tunnel, which senders must be told.</summary>
    public ushort Port => (ushort)((IPEndPoint)_socket.LocalEndPoint!).Port;

    /// <summary>
    /// Sends a small frame whose checksum is left to the network card, as that of TCP is; then a small one and one of each size without a checksum, which
    /// like a ping need nothing of the card. What cannot be sent is lost.
    /// </summary>
    /// <param name="sender">A number by which the receiver tells its senders apart.</param>
    /// <param name="vtep">The receiver's tunnel end.</param>
    /// <param name="port">The receiver's <see cref="Port"/>.</param>
    /// <param name="sizes">Lengths of tunnel packets, which are not fragmented; brought within <see cref="MinBytes"/> and <see cref="MaxBytes"/>.</param>
    public void Send(ushort sender, IPAddress vtep, ushort port, IEnumerable<int> sizes)
    {
        if (_tunnel.Toward(vtep) is not { } inner)
        {
            return;
        }

        byte[] frame = new byte[MaxBytes];
        BinaryPrimitives.WriteUInt64BigEndian(frame, _token);
        BinaryPrimitives.WriteUInt16BigEndian(frame.AsSpan(SenderOffset), sender);
        SendOne(MinBytes, isOffloaded: true);
        foreach (int size in sizes.Prepend(MinBytes))
        {
            SendOne(Math.Clamp(size, MinBytes, MaxBytes), isOffloaded: false);
        }

        void SendOne(int size, bool isOffloaded)
        {
            frame[OffloadedOffset] = (byte)(isOffloaded ? 1 : 0);
            Set(SOL_SOCKET, SO_NO_CHECK, isOffloaded ? 0 : 1);
            try
            {
                _socket.SendTo(frame.AsSpan(0, size - _tunnel.Overhead - InnerHeaderBytes), new IPEndPoint(inner, port));
            }
            catch (SocketException)
            {
                // The receiver will miss it.
            }
        }
    }

    /// <summary>All that has arrived since the socket was opened, by sender. Does not wait.</summary>
    public IReadOnlyList<HeardFrames> Collect()
    {
        byte[] frame = new byte[MaxBytes];
        for (int i = 0; i < MaxFramesAtOnce; i++)
        {
            int length = _socket.Receive(frame, SocketFlags.None, out SocketError error);
            if (error == SocketError.WouldBlock)
            {
                break;
            }

            if (length > OffloadedOffset)
            {
                ushort sender = BinaryPrimitives.ReadUInt16BigEndian(frame.AsSpan(SenderOffset));
                HeardFrames before = _heard.GetValueOrDefault(sender);
                _heard[sender] = new(sender, Math.Max(before.LargestBytes, length + InnerHeaderBytes + _tunnel.Overhead), before.HasOffloaded || frame[OffloadedOffset] == 1);
            }
        }

        return [.. _heard.Values];
    }

    /// <inheritdoc/>
    public void Dispose() => _socket.Dispose();

    private void Set(int level, int option, int value) => _socket.SetRawSocketOption(level, option, BitConverter.GetBytes(value));

    /// <summary>In a user namespace the size cannot be forced beyond the host's limit.</summary>
    private void SetQueue(int forced, int limited)
    {
        try
        {
            Set(SOL_SOCKET, forced, QueueBytes);
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AccessDenied)
        {
            Set(SOL_SOCKET, limited, QueueBytes);
        }
    }

    /// <summary>The kernel drops what lacks the token, so a stranger cannot fill the queue. Classic BPF (<c>linux/filter.h</c>), from the UDP header on.</summary>
    private unsafe void AttachFilter()
    {
        const ushort LoadWord = 0x20, JumpIfEqual = 0x15, Return = 0x06;
        ReadOnlySpan<Instruction> instructions =
        [
            new(LoadWord, 0, 0, 8), new(JumpIfEqual, 0, 3, (uint)(_token >> 32)),
            new(LoadWord, 0, 0, 12), new(JumpIfEqual, 0, 1, unchecked((uint)_token)),
            new(Return, 0, 0, uint.MaxValue), new(Return, 0, 0, 0),
        ];
        fixed (Instruction* first = instructions)
        {
            var program = new FilterProgram((ushort)instructions.Length, (nint)first);
            _socket.SetRawSocketOption(SOL_SOCKET, SO_ATTACH_FILTER, new ReadOnlySpan<byte>(&program, sizeof(FilterProgram)));
        }
    }

    /// <summary><c>struct sock_filter</c>.</summary>
    private readonly record struct Instruction(ushort Code, byte IfTrue, byte IfFalse, uint Operand);

    /// <summary><c>struct sock_fprog</c>.</summary>
    private readonly record struct FilterProgram(ushort Length, nint Instructions);
}
