using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.Route;
using SwarmNet.Overlay.Networks;

namespace SwarmNet.Overlay.Probes;

/// <summary>
/// A VXLAN device for test frames, which take the same way as those of networks: same UDP port, driver, firewall and network card. Its VNI is 0, which no
/// network can have, and its namespace has nothing else and no pin: both go with this object or its process. One per host and port. Not thread-safe, nor are its sockets.
/// </summary>
public sealed class ProbeTunnel : IDisposable
{
    private const string Name = "probe0";
    private const int ClosedPort = 9;

    private readonly NetworkNamespace _namespace;
    private readonly Rtnetlink _links;
    private readonly IPAddress _local;
    private int _index;

    private ProbeTunnel(NetworkNamespace ns, IPAddress local) => (_namespace, _links, _local) = (ns, Rtnetlink.Open(ns), local);

    internal int Overhead => OverlayNetworkOptions.Overhead(_local.AddressFamily);

    /// <summary>Makes it.</summary>
    /// <param name="host">Where tunnel packets leave and arrive; null = the namespace of this process.</param>
    /// <param name="localVtep">This host's tunnel end.</param>
    /// <param name="port">UDP port of the tunnels.</param>
    /// <exception cref="NetlinkException">EADDRINUSE: another program has the port. EEXIST: there is one already. EOPNOTSUPP: the kernel has no VXLAN.</exception>
    public static ProbeTunnel Open(NetworkNamespace? host, IPAddress localVtep, ushort port) => Open(host, localVtep, localVtep, port);

    /// <summary>Makes it on a host behind 1:1 NAT. Throws as <see cref="Open(NetworkNamespace?, IPAddress, ushort)"/>.</summary>
    /// <param name="host">Where tunnel packets leave and arrive; null = the namespace of this process.</param>
    /// <param name="localVtep">The source address of this host's tunnel packets.</param>
    /// <param name="advertisedVtep">The address that other hosts send to.</param>
    /// <param name="port">UDP port of the tunnels.</param>
    public static ProbeTunnel Open(NetworkNamespace? host, IPAddress localVtep, IPAddress advertisedVtep, ushort port) =>
        Open(host, localVtep, advertisedVtep, port, omitsUdpChecksum: false);

    /// <summary>Makes one like the host's networks. Throws as <see cref="Open(NetworkNamespace?, IPAddress, ushort)"/>.</summary>
    /// <param name="host">Where tunnel packets leave and arrive; null = the namespace of this process.</param>
    /// <param name="localVtep">The source address of this host's tunnel packets.</param>
    /// <param name="advertisedVtep">The address that other hosts send to.</param>
    /// <param name="port">UDP port of the tunnels.</param>
    /// <param name="omitsUdpChecksum">The networks' <see cref="OverlayNetworkOptions.OmitsUdpChecksum"/>.</param>
    public static ProbeTunnel Open(
        NetworkNamespace? host, IPAddress localVtep, IPAddress advertisedVtep, ushort port, bool omitsUdpChecksum)
    {
        var tunnel = new ProbeTunnel(NetworkNamespace.CreateUnpinned(), localVtep);
        try
        {
            IPAddress inner = InnerAddress(advertisedVtep);
            HostSysctl.TrySet(tunnel._namespace, "net.ipv6.conf.default.disable_ipv6", "1");
            using Rtnetlink outside = Rtnetlink.Open(host);
            outside.Execute(new RtnetlinkBatch().AddLink(new VxlanSpec
            {
                Name = Name,
                Namespace = tunnel._namespace,
                Vni = 0,
                Port = port,
                Local = localVtep,
                UdpChecksum = omitsUdpChecksum ? false : null,
                Address = inner.ToMac(),
                Mtu = ProbeSocket.MaxBytes,
                Learning = false,
                Df = VxlanDf.Set,
            }));
            int index = tunnel._index = tunnel._links.GetLink(Name).Index;
            tunnel._links.Execute(new RtnetlinkBatch().SetUp(index).AddAddress(new AddressEntry { Link = index, Address = inner, PrefixLength = 4 }));
            return tunnel;
        }
        catch
        {
            tunnel.Dispose();
            throw;
        }
    }

    /// <summary>A socket that exchanges frames with those that have the same token. Dispose it before the tunnel.</summary>
    public ProbeSocket Listen(ulong token) => new(this, _namespace, token);

    /// <summary>
    /// Whether a frame gets to another host's tunnel and back. That host answers only after it has pinged this one. Its kernel answers,
    /// by refusing a TCP connection, so a busy process causes no loss. The tunnel may be used or disposed before the task has ended.
    /// </summary>
    /// <param name="vtep">The other host's tunnel end.</param>
    /// <param name="timeout">How long to wait for the answer.</param>
    public async Task<bool> PingAsync(IPAddress vtep, TimeSpan timeout)
    {
        if (Toward(vtep) is not { } inner)
        {
            return false;
        }

        using Socket socket = _namespace.CreateSocket(AddressFamily.InterNetwork, SocketType.Stream);
        Task connecting = socket.ConnectAsync(inner, ClosedPort);
        await connecting.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (connecting.IsCompleted)
        {
            return connecting.Exception?.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }

        // On a busy machine the timer may overtake the answer.
        bool isAnswered = socket.Poll(0, SelectMode.SelectWrite);
        socket.Close();
        await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return isAnswered;
    }

    /// <summary>Removes the device, so that the next one can be made at once: a namespace ends some time after its last descriptor.</summary>
    public void Dispose()
    {
        _ = _links.TryExecute(new RtnetlinkBatch().DeleteLink(Name, ignoreMissing: true));
        _links.Dispose();
        _namespace.Dispose();
    }

    /// <summary>The address inside that leads to this host from now on; null when the kernel takes it for no tunnel end, as one of the other family.</summary>
    internal IPAddress? Toward(IPAddress vtep)
    {
        IPAddress inner = InnerAddress(vtep);
        RtnetlinkBatch batch = new RtnetlinkBatch()
            .ReplaceFdb(new FdbEntry { Link = _index, Address = inner.ToMac(), Remote = vtep })
            .ReplaceNeighbour(new NeighbourEntry { Link = _index, Address = inner, LinkLayerAddress = inner.ToMac() });
        return _links.TryExecute(batch) ? inner : null;
    }

    /// <summary>28 bits of a hash in 240.0.0.0/4, so that nobody has to hand addresses out.</summary>
    private static IPAddress InnerAddress(IPAddress vtep)
    {
        uint hash = 0;
        for (ReadOnlySpan<byte> rest = vtep.GetAddressBytes(); !rest.IsEmpty; rest = rest[4..])
        {
            hash = unchecked((hash * 0x9e3779b1) + BinaryPrimitives.ReadUInt32BigEndian(rest));
            hash ^= hash >> 16;
        }

        return (0xf0000000 | hash).ToIPAddress();
    }
}
