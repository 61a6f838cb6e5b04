using SwarmNet.Linux;
using SwarmNet.Netlink;
using SwarmNet.Netlink.NfTables;
using SwarmNet.Overlay.Repairs;
using static SwarmNet.Netlink.NfTables.NfRegister;

namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// Answers ping for virtual addresses without tracking anything: a request is turned into its reply (RFC 792, RFC 4443 §4.2) before it leaves. It comes behind address translation, and drops what
/// else still has such an address: a first packet of SCTP that is faster than nf_tables' balancer is sent again, where an unanswered ARP would end its association.
/// </summary>
internal sealed class EchoTable
{
    public const string TableName = "swarmnet_echo";

    private static readonly NfTable _table = new(NfFamily.Inet, TableName);
    private static readonly Family[] _families =
    [
        new("vips", NfType.Ipv4Address, NfFamily.Ip, Protocol: 1, Request: 8, Reply: 0, SourceAt: 12, Length: 4),
        new("vips6", NfType.Ipv6Address, NfFamily.Ip6, Protocol: 58, Request: 128, Reply: 129, SourceAt: 8, Length: 16),
    ];

    private readonly NfTablesSocket _socket;

    /// <param name="socket">Of the clients' namespace.</param>
    /// <param name="served">The addresses that answer now.</param>
    public EchoTable(NfTablesSocket socket, Func<IEnumerable<Address>> served) => (_socket, Table) = (socket, new ManagedNfTable(socket, _table, () => Define(served())));

    public ManagedNfTable Table { get; }

    /// <summary>Absence is not an error.</summary>
    public static void Delete(NetworkNamespace ns)
    {
        using var socket = NfTablesSocket.Open(ns);
        new EchoTable(socket, static () => []).Table.Delete();
    }

    public void Change(IReadOnlyCollection<Address> added, IReadOnlyCollection<Address> removed)
    {
        if (added.Count + removed.Count == 0)
        {
            return;
        }

        try
        {
            _socket.Execute(Append(Append(new NfTablesBatch(), added, add: true), removed, add: false));
        }
        catch (NetlinkException)
        {
            // Somebody has changed it.
            Table.Write();
        }
    }

    private static NfTablesBatch Define(IEnumerable<Address> served)
    {
        NfTablesBatch batch = new NfTablesBatch().ReplaceTable(_table).AddBaseChain(_table, "output", NfChainType.Route, NfHook.Output, NfPriority.Filter);
        batch.AddRule(_table, "output").Tcp.Accept();
        batch.AddRule(_table, "output").Udp.Accept();
        foreach (Family family in _families)
        {
            // Addresses that change places change no checksum.
            int destinationAt = family.SourceAt + family.Length;
            batch.AddSet(_table, new NfSet { Name = family.Set, Key = family.Key }).AddRule(_table, "output")
                .L4ProtocolIs(family.Protocol, R0).Meta(NfMetaKey.NfProtocol, R0).Equal(R0, [(byte)family.Number])
                .Payload(NfPayloadBase.Transport, 0, 1, R0).Equal(R0, [family.Request])
                .Payload(NfPayloadBase.Network, destinationAt, family.Length, R0).InSet(family.Set, R0).Payload(NfPayloadBase.Network, family.SourceAt, family.Length, R4)
                .SetPayload(R0, NfPayloadBase.Network, family.SourceAt, family.Length).SetPayload(R4, NfPayloadBase.Network, destinationAt, family.Length)
                .Immediate(R0, [family.Reply, 0]).SetPayload(R0, NfPayloadBase.Transport, 0, 2, new NfChecksum(NfChecksumType.Internet, 2)).End();
            batch.AddRule(_table, "output").Meta(NfMetaKey.NfProtocol, R0).Equal(R0, [(byte)family.Number])
                .Payload(NfPayloadBase.Network, destinationAt, family.Length, R0).InSet(family.Set, R0).Drop();
        }

        return Append(batch, [.. served], add: true);
    }

    private static NfTablesBatch Append(NfTablesBatch batch, IReadOnlyCollection<Address> vips, bool add)
    {
        foreach (Family family in _families)
        {
            NfElements elements = add ? batch.AddElements(_table, family.Set) : batch.DeleteElements(_table, family.Set);
            foreach (byte[] vip in vips.Select(static vip => vip.ToIPAddress().GetAddressBytes()).Where(vip => vip.Length == family.Length))
            {
                elements.Key(vip);
            }

            elements.End();
        }

        return batch;
    }

    private sealed record Family(string Set, NfType Key, NfFamily Number, byte Protocol, byte Request, byte Reply, int SourceAt, int Length);
}
