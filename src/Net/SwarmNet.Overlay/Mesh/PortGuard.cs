using System.Net.Sockets;
using SwarmNet.Linux;
using Tmds.Linux;
using static Tmds.Linux.LibC;

namespace SwarmNet.Overlay.Mesh;

/// <summary>
/// Holds a socket on every published port, so that no other process takes the port and tools show who has it. Packets are
/// translated or refused before they arrive there. So a port beyond the <see cref="DescriptorBudget"/> works without its socket.
/// Not thread-safe.
/// </summary>
internal sealed class PortGuard(NetworkNamespace? ns, AddressFamily family = AddressFamily.InterNetwork) : IDisposable
{
    // null beyond the budget, and where the kernel has no sockets of the protocol, so that nobody can take the port either.
    private readonly Dictionary<GuardedPort, FileDescriptor?> _sockets = [];

    /// <summary>
    /// Binds the ports that are not held yet. When one is taken, none of the new ones is kept and all that are taken are returned.
    /// </summary>
    /// <exception cref="OverlayException">A port is wanted on an address that the host does not have.</exception>
    public List<GuardedPort> Reserve(IReadOnlyList<GuardedPort> ports)
    {
        var added = new List<GuardedPort>();
        var taken = new List<GuardedPort>();
        try
        {
            HoldSkipped();
            foreach (GuardedPort port in ports)
            {
                if (_sockets.ContainsKey(port))
                {
                    continue;
                }

                if (TryBind(port, out FileDescriptor? socket))
                {
                    _sockets.Add(port, socket);
                    added.Add(port);
                }
                else
                {
                    taken.Add(port);
                }
            }
        }
        catch
        {
            Release(added);
            throw;
        }

        if (taken.Count > 0)
        {
            Release(added);
        }

        return taken;
    }

    /// <summary>Gives up everything but these.</summary>
    public void Keep(IReadOnlyCollection<GuardedPort> ports)
    {
        var kept = ports.ToHashSet();
        Release([.. _sockets.Keys.Where(held => !kept.Contains(held))]);
    }

    public void Dispose() => Release([.. _sockets.Keys]);

    /// <summary>Binds the ports that were beyond the budget, while there is room. One that was taken meanwhile stays published.</summary>
    public void HoldSkipped()
    {
        foreach ((GuardedPort port, FileDescriptor? held) in _sockets)
        {
            if (held is not null || port.Protocol == PublishedPort.Sctp)
            {
                continue;
            }

            FileDescriptor socket = Open(port.Protocol);
            bool hasRoom = DescriptorBudget.Allows(socket.Number);
            if (hasRoom && Bind(socket, port) == Errno.None)
            {
                _sockets[port] = socket;
                continue;
            }

            socket.Dispose();
            if (!hasRoom)
            {
                return;
            }
        }
    }

    private void Release(List<GuardedPort> ports)
    {
        foreach (GuardedPort port in ports)
        {
            if (_sockets.Remove(port, out FileDescriptor? socket))
            {
                socket?.Dispose();
            }
        }
    }

    private bool TryBind(GuardedPort port, out FileDescriptor? socket)
    {
        socket = null;
        try
        {
            socket = Open(port.Protocol);
        }
        catch (LinuxException e) when (port.Protocol == PublishedPort.Sctp && e.Errno is Errno.EPROTONOSUPPORT)
        {
            return true;
        }

        Errno errno = Bind(socket, port);
        if (errno == Errno.None && DescriptorBudget.Allows(socket.Number))
        {
            return true;
        }

        socket.Dispose();
        socket = null;
        return errno switch
        {
            Errno.None => true,
            Errno.EADDRINUSE => false,
            Errno.EADDRNOTAVAIL => throw new OverlayException($"Port {port} cannot be published: {port.HostIp} is no address of this host."),
            _ => throw new LinuxException($"bind port {port}", errno),
        };
    }

    private FileDescriptor Open(ProtocolType protocol)
    {
        int type = protocol == ProtocolType.Udp ? SOCK_DGRAM : SOCK_STREAM;
        int domain = family == AddressFamily.InterNetworkV6 ? AF_INET6 : AF_INET;
        FileDescriptor socket = ns?.OpenSocket(domain, type, (int)protocol) ?? FileDescriptor.OpenSocket(domain, type, (int)protocol);
        socket.KeepUntilDisposed();
        return socket;
    }

    /// <summary>
    /// While a firewall's reload has removed the rules, packets do arrive here. A listener would complete handshakes that nobody serves,
    /// and reset the open connections. With this filter, clients repeat their packets instead.
    /// </summary>
    private static unsafe bool DropAllPackets(FileDescriptor socket)
    {
        const ushort Return = 0x06; // BPF_RET | BPF_K, of 0 bytes
        ushort* instruction = stackalloc ushort[] { Return, 0, 0, 0 };
        nint* program = stackalloc nint[] { 1, (nint)instruction };
        return setsockopt(socket.Number, SOL_SOCKET, SO_ATTACH_FILTER, program, 2 * sizeof(nint)) == 0;
    }

    private unsafe Errno Bind(FileDescriptor opened, GuardedPort port)
    {
        // The port works without it, for example when the kernel's memory for such programs is used up.
        _ = DropAllPackets(opened);
        int one = 1;
        if (port.Protocol != ProtocolType.Udp)
        {
            // Connections of an earlier listener may still be in TIME_WAIT; a listener is a conflict all the same.
            _ = setsockopt(opened.Number, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(int));
        }

        if (family == AddressFamily.InterNetworkV6)
        {
            _ = setsockopt(opened.Number, IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof(int));
        }

        var address6 = new sockaddr_in6 { sin6_family = AF_INET6, sin6_port = htons(port.Port) };
        var address = new sockaddr_in { sin_family = AF_INET, sin_port = htons(port.Port) };
        port.HostIp?.TryWriteBytes(new Span<byte>(address.sin_addr.s_addr, 4), out _);
        int bound = family == AddressFamily.InterNetworkV6 ? bind(opened.Number, (sockaddr*)&address6, sizeof(sockaddr_in6)) : bind(opened.Number, (sockaddr*)&address, sizeof(sockaddr_in));

        // A backlog of 0 would end an SCTP socket's listening, and is an error where it has not begun.
        return bound == 0 && (port.Protocol == ProtocolType.Udp || listen(opened.Number, 1) == 0)
            ? Errno.None
            : LinuxException.LastErrno;
    }
}
