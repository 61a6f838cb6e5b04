using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using SwarmNet.Linux;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Encryption;
using SwarmNet.Overlay.Networks;
using SwarmNet.Overlay.Repairs;
using Tmds.Linux;

namespace SwarmNet.Overlay.Paths;

/// <summary>
/// Sends <see cref="GatewayPing"/>s through the tunnel of a subnet. A rule notes the answers and drops them, so no endpoint sees one, and a
/// busy process misses none.
/// </summary>
internal sealed class PathProber(NetworkNamespace ns, OverlaySubnet subnet) : IDisposable
{
    private const string Answers = "answers", Chain = "ingress";
    private const byte EchoReply = 0;

    private static readonly NfTable s_table = new(NfFamily.NetDev, "swarmnet_paths");

    private readonly NfTablesSocket _rules = NfTablesSocket.Open(ns);
    private FileDescriptor? _socket;

    /// <summary>Makes or repairs the rule. True if it was intact, so that a missing answer has really been lost.</summary>
    public bool Verify()
    {
        var table = new ManagedNfTable(_rules, s_table, Define) { ReadsElements = false };
        return table.Repair(inspectOnly: false).Count == 0;
    }

    /// <summary>The tokens that were answered in the last seconds.</summary>
    public HashSet<int> ReadAnswers() => _rules.FindTable(s_table) is null ? []
        : [.. _rules.GetElements(s_table, Answers).Select(element => BinaryPrimitives.ReadInt32BigEndian(element.Key.Span))];

    /// <summary>All gateways have one Ethernet address, so its forwarding entry leads to each host in turn.</summary>
    public void Send(Rtnetlink links, int tunnel, Dictionary<IPAddress, GatewayPing[]> pingsByHost)
    {
        PrepareSocket();
        var entry = new FdbEntry { Link = tunnel, Address = subnet.Gateway.ToMac() };
        try
        {
            foreach ((IPAddress host, GatewayPing[] pings) in pingsByHost)
            {
                links.Execute(new RtnetlinkBatch().ReplaceFdb(entry with { Remote = host }));
                Array.ForEach(pings, ping => Send(tunnel, ping));
            }
        }
        finally
        {
            links.Execute(new RtnetlinkBatch().DeleteFdb(entry, ignoreMissing: true));
        }
    }

    public void Dispose()
    {
        _socket?.Dispose();
        _rules.Dispose();
    }

    private unsafe void PrepareSocket()
    {
        if (_socket is null)
        {
            _ = Verify();
            _socket = ns.OpenSocket(LibC.AF_PACKET, LibC.SOCK_RAW | LibC.SOCK_NONBLOCK, 0);

            // Probes for a host that does not answer ARP wait at this socket's cost. A user namespace must do with the default.
            int queueBytes = 16 << 20;
            _ = LibC.setsockopt(_socket.Number, LibC.SOL_SOCKET, LibC.SO_SNDBUFFORCE, &queueBytes, sizeof(int));
        }

        // Probes do not pass the bridge, which marks the frames that must be encrypted.
        uint mark = TunnelMark.IsIn(_rules) ? Transforms.Id : 0;
        if (LibC.setsockopt(_socket.Number, LibC.SOL_SOCKET, LibC.SO_MARK, &mark, sizeof(uint)) != 0)
        {
            throw new LinuxException("mark the probes of paths", LinuxException.LastErrno);
        }
    }

    private unsafe void Send(int tunnel, GatewayPing ping)
    {
        // struct sockaddr_ll of packet(7)
        Span<byte> frame = stackalloc byte[GatewayPing.FrameLength], to = stackalloc byte[20];
        ping.Write(frame, subnet.Gateway);
        to.Clear();
        MemoryMarshal.Write(to, (ushort)LibC.AF_PACKET);
        frame[12..14].CopyTo(to[2..]);
        MemoryMarshal.Write(to[4..], tunnel);
        fixed (byte* bytes = frame, destination = to)
        {
            // A probe that the tunnel refuses is lost, as an endpoint's frame would be.
            _ = LibC.sendto(_socket!.Number, bytes, frame.Length, 0, (sockaddr*)destination, to.Length);
        }
    }

    private NfTablesBatch Define()
    {
        Span<byte> gateway = stackalloc byte[6];
        subnet.Gateway.ToMac().WriteTo(gateway);
        var answers = new NfSet
        {
            Name = Answers,
            Key = NfType.Mark,
            Flags = NfSetFlags.Timeout | NfSetFlags.Eval,
            Timeout = PathWatch.MaxInterval,
            Size = 1 << 18,
        };
        return new NfTablesBatch().ReplaceTable(s_table).AddSet(s_table, answers)
            .AddBaseChain(s_table, new NfBaseChain { Name = Chain, Hook = NfHook.Ingress, Devices = [subnet.Tunnel] })
            .AddRule(s_table, Chain).L4ProtocolIs((byte)ProtocolType.Icmp).Source(subnet.Gateway)
            .Payload(NfPayloadBase.LinkLayer, 6, 6, NfRegister.R0).Equal(NfRegister.R0, gateway)
            .Is(NfField.Payload(NfPayloadBase.Transport, 0, 1), EchoReply)
            .Payload(NfPayloadBase.Transport, GatewayPing.TokenOffset, 4, NfRegister.R0)
            .DynamicSet(NfDynamicSetOperation.Update, Answers, NfRegister.R0).Drop();
    }
}
