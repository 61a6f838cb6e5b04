using System.Buffers.Binary;
using System.Net;
using SwarmNet.Netlink.Xfrm;
using SwarmNet.Overlay.Repairs;

namespace SwarmNet.Overlay.Encryption;

/// <summary>The IPsec states and policies that the tunnels of a host need. Pure.</summary>
internal static class Transforms
{
    /// <summary>Request id and mark of all that is ours: Docker's number.</summary>
    public const uint Id = 0xD0C4E3;

    /// <summary>AES-GCM with a 64-bit integrity check value: what Docker's engine uses.</summary>
    private const int IcvBits = 64;

    private const byte Udp = 17;

    public static readonly XfrmMark Mark = new(Id);

    /// <summary>What a host needs to speak with peers: a state per key to receive with, one to send with, and a policy that names it.</summary>
    /// <param name="local">This host's tunnel end.</param>
    /// <param name="port">UDP port of the tunnels.</param>
    /// <param name="keys">All are accepted, the first one is sent with; none = nothing is wanted.</param>
    /// <param name="peers">Tunnel ends of the other hosts.</param>
    /// <param name="advertised">This host's tunnel end as its peers see it; null = <paramref name="local"/>.</param>
    public static Entries<Transform> Wanted(
        IPAddress local, ushort port, IReadOnlyList<TunnelKey> keys, IEnumerable<IPAddress> peers, IPAddress? advertised = null)
    {
        advertised ??= local;
        Entries<Transform> wanted = [];
        foreach (IPAddress peer in keys.Count == 0 ? [] : peers)
        {
            wanted.UnionWith(keys.Select(key => new Transform(State(peer, local, key, TunnelSpi.Of(peer, advertised, key.Tag)))));
            uint spi = TunnelSpi.Of(advertised, peer, keys[0].Tag);
            wanted.Add(new(State(local, peer, keys[0], spi)));
            wanted.Add(new(null, Policy(local, peer, port, spi)));
        }

        return wanted;
    }

    /// <summary>Whether this host could send with a state under one of the keys. To a peer it may stay though it is not needed, like the one that sent until the last rotation.</summary>
    public static bool IsSpare(XfrmStateSpec state, IPAddress local, IReadOnlyList<TunnelKey> keys, IPAddress? advertised = null) =>
        keys.Any(key => Transform.IsSame(
            state, State(local, state.Destination, key, TunnelSpi.Of(advertised ?? local, state.Destination, key.Tag))));

    private static XfrmStateSpec State(IPAddress source, IPAddress destination, TunnelKey key, uint spi)
    {
        byte[] material = new byte[TunnelKey.SecretLength + sizeof(uint)];
        key.Secret.CopyTo(material);
        // RFC 4106 §4: the salt follows the key. Docker: it is the SPI.
        BinaryPrimitives.WriteUInt32BigEndian(material.AsSpan(TunnelKey.SecretLength), spi);
        return new XfrmStateSpec
        {
            Source = source,
            Destination = destination,
            Spi = spi,
            Mode = XfrmMode.Transport,
            RequestId = Id,
            Aead = new XfrmAead(XfrmAead.AesGcm, material, IcvBits),
            // No replay window: a peer that makes its state anew starts counting again.
        };
    }

    private static XfrmPolicySpec Policy(IPAddress local, IPAddress peer, ushort port, uint spi) => new()
    {
        Direction = XfrmDirection.Out,
        Selector = new XfrmSelector { Source = Host(local), Destination = Host(peer), Protocol = Udp, DestinationPort = port },
        Mark = Mark,
        Templates = [new XfrmTemplate { Source = local, Destination = peer, Spi = spi, RequestId = Id, Mode = XfrmMode.Transport }],
    };

    private static IPNetwork Host(IPAddress address) => new(address, address.GetAddressBytes().Length * 8);
}
