namespace SwarmNet.Netlink.Route;

/// <summary>
/// A pair of links like veth whose ends run BPF programs as they send (Linux 6.7); this end is the primary, by which the programs of both are attached.
/// A change concerns what is dropped: the rest is not sent.
/// </summary>
public sealed record NetkitSpec : LinkSpec
{
    // linux/if_link.h, newer than the headers of most hosts.
    private const ushort PeerInfo = 1;
    private const ushort Primary = 2;
    private const ushort Policy = 3;
    private const ushort PeerPolicy = 4;
    private const ushort Mode = 5;
    private const ushort Scrub = 6;
    private const ushort PeerScrub = 7;
    private const ushort Headroom = 8;
    private const ushort Tailroom = 9;
    private const ushort Pairing = 10;
    private const uint Drop = 2;

    private readonly Observed<bool> _isPrimary;

    /// <summary>The other end, born down. Null = the kernel names it; null as listed, where <see cref="LinkEntry.Link"/> is its index.</summary>
    public VethPeer? Peer { get; init; }

    /// <summary>The ends have Ethernet addresses and use ARP (mode L2).</summary>
    public bool IsEthernet { get; init; }

    /// <summary>What this end sends is dropped while it has no program.</summary>
    public bool DropsWithoutProgram { get; init; }

    /// <summary>The same for the other end.</summary>
    public bool PeerDropsWithoutProgram { get; init; }

    /// <summary>Packets that this end sends to another namespace keep mark and priority (Linux 6.13; earlier kernels clear them in any case).</summary>
    public bool KeepsMarks { get; init; }

    /// <summary>The same for the other end.</summary>
    public bool PeerKeepsMarks { get; init; }

    /// <summary>As listed: it is the end that was made, and not its peer; not compared.</summary>
    public bool IsPrimary { get => _isPrimary.Value; private init => _isPrimary = new(value); }

    /// <inheritdoc/>
    public override string Kind => "netkit";

    internal static NetkitSpec Read(string name, ref AttributePicker data)
    {
        data.Drop(PeerInfo);
        data.DropZeros(Headroom, Tailroom, Pairing);
        return new NetkitSpec
        {
            Name = name,
            IsEthernet = data.Take<uint>(Mode) == 0,
            DropsWithoutProgram = data.Take<uint>(Policy) == Drop,
            PeerDropsWithoutProgram = data.Take<uint>(PeerPolicy) == Drop,
            KeepsMarks = data.Take<uint>(Scrub) == 0,
            PeerKeepsMarks = data.Take<uint>(PeerScrub) == 0,
            IsPrimary = data.TakeBool(Primary) ?? false,
            OtherData = data.Rest(),
        };
    }

    internal override void WriteData(NetlinkWriter writer, bool create)
    {
        writer.Put(Policy, DropsWithoutProgram ? Drop : 0);
        writer.Put(PeerPolicy, PeerDropsWithoutProgram ? Drop : 0);
        if (create)
        {
            writer.Put(Mode, IsEthernet ? 0u : 1);
            writer.Put(Scrub, KeepsMarks ? 0u : 1);
            writer.Put(PeerScrub, PeerKeepsMarks ? 0u : 1);
            Peer?.Write(writer, PeerInfo);
        }
    }
}
