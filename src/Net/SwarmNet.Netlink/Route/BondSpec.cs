using System.Net;
using System.Net.Sockets;
using static SwarmNet.Netlink.Route.LinkConstants;

namespace SwarmNet.Netlink.Route;

/// <summary>
/// Several links as one; a link that is down joins by <see cref="RtnetlinkBatch.SetMaster"/>. What is null is left to the kernel. It refuses settings that
/// mean nothing in the mode, so those are listed as null.
/// </summary>
public sealed record BondSpec : LinkSpec
{
    // Linux 6.9 and 6.17, newer than the headers of most hosts.
    private const ushort CoupledControl = 32;
    private const ushort BroadcastNeighbours = 33;

    /// <summary>How it uses its ports (kernel: in turn). Refused in a change while it is up or has ports, even when it is the same.</summary>
    public BondMode? Mode { get; init; }

    /// <summary>How often the carrier of the ports is looked at; 0 = never.</summary>
    public uint? MonitorMilliseconds { get; init; }

    /// <summary>How long a port must have carrier to be used; a multiple of <see cref="MonitorMilliseconds"/>.</summary>
    public uint? UpDelayMilliseconds { get; init; }

    /// <summary>How long it must have none to be given up; a multiple of <see cref="MonitorMilliseconds"/>.</summary>
    public uint? DownDelayMilliseconds { get; init; }

    /// <summary>Instead of the carrier: how often <see cref="ArpTargets"/> are asked.</summary>
    public uint? ArpIntervalMilliseconds { get; init; }

    /// <summary>IPv4 addresses that show by their answers that a port works; at most 16. Empty leaves them as they are.</summary>
    public ValueList<IPAddress> ArpTargets { get; init; }

    /// <summary>Index of the port that is used whenever it works, in the modes that have an active one.</summary>
    public int? Primary { get; init; }

    /// <summary>What is hashed.</summary>
    public BondHashPolicy? HashPolicy { get; init; }

    /// <summary>LACP: asks the switch for a packet every second instead of every 30.</summary>
    public bool? FastLacp { get; init; }

    /// <summary>LACP: has carrier only with so many ports.</summary>
    public uint? MinLinks { get; init; }

    /// <inheritdoc/>
    public override string Kind => "bond";

    internal static BondSpec Read(string name, ref AttributePicker data)
    {
        BondMode? mode = data.Take<BondMode>(IFLA_BOND_MODE);
        data.Drop(IFLA_BOND_ACTIVE_SLAVE, IFLA_BOND_AD_INFO); // how it fares, which its ports tell
        data.DropZeros(IFLA_BOND_ARP_VALIDATE, IFLA_BOND_PEER_NOTIF_DELAY, IFLA_BOND_AD_ACTOR_SYSTEM, BroadcastNeighbours);
        if (mode != BondMode.RoundRobin)
        {
            data.Drop(IFLA_BOND_PACKETS_PER_SLAVE);
        }

        if (mode != BondMode.Lacp)
        {
            data.Drop(IFLA_BOND_AD_LACP_ACTIVE, CoupledControl);
        }

        if (mode is not (BondMode.TransmitBalancing or BondMode.AdaptiveBalancing))
        {
            data.Drop(IFLA_BOND_TLB_DYNAMIC_LB);
        }

        if (mode >= BondMode.Lacp)
        {
            data.Drop(IFLA_BOND_MISSED_MAX);
        }

        var targets = new List<IPAddress>();
        for (NetlinkAttributeReader list = data.TakeNested(IFLA_BOND_ARP_IP_TARGET); list.TryRead(out NetlinkAttribute target);)
        {
            targets.Add(new IPAddress(target.UInt32));
        }

        bool? fastLacp = data.TakeBool(IFLA_BOND_AD_LACP_RATE);
        return new BondSpec
        {
            Name = name,
            Mode = mode,
            MonitorMilliseconds = data.Take<uint>(IFLA_BOND_MIIMON),
            UpDelayMilliseconds = UnlessZero(data.Take<uint>(IFLA_BOND_UPDELAY)),
            DownDelayMilliseconds = UnlessZero(data.Take<uint>(IFLA_BOND_DOWNDELAY)),
            ArpIntervalMilliseconds = UnlessZero(data.Take<uint>(IFLA_BOND_ARP_INTERVAL)),
            ArpTargets = [.. targets],
            Primary = data.Take<int>(IFLA_BOND_PRIMARY),
            HashPolicy = data.Take<BondHashPolicy>(IFLA_BOND_XMIT_HASH_POLICY),
            FastLacp = mode == BondMode.Lacp ? fastLacp : null,
            MinLinks = data.Take<uint>(IFLA_BOND_MIN_LINKS),
            OtherData = data.Rest(),
        };
    }

    internal override void WriteData(NetlinkWriter writer, bool create)
    {
        writer.PutOptional(IFLA_BOND_MODE, Mode);
        writer.PutOptional(IFLA_BOND_MIIMON, MonitorMilliseconds);
        writer.PutOptional(IFLA_BOND_UPDELAY, UpDelayMilliseconds);
        writer.PutOptional(IFLA_BOND_DOWNDELAY, DownDelayMilliseconds);
        writer.PutOptional(IFLA_BOND_ARP_INTERVAL, ArpIntervalMilliseconds);
        writer.PutOptional(IFLA_BOND_PRIMARY, Primary);
        writer.PutOptional(IFLA_BOND_XMIT_HASH_POLICY, HashPolicy);
        writer.PutOptional(IFLA_BOND_AD_LACP_RATE, FastLacp);
        writer.PutOptional(IFLA_BOND_MIN_LINKS, MinLinks);
        if (ArpTargets.Count > 0)
        {
            int list = writer.BeginNested(IFLA_BOND_ARP_IP_TARGET);
            for (int i = 0; i < ArpTargets.Count; i++)
            {
                writer.PutAddress((ushort)i, ArpTargets[i].AddressFamily == AddressFamily.InterNetwork
                    ? ArpTargets[i]
                    : throw new ArgumentException($"An ARP target of {Name} is an IPv4 address, not {ArpTargets[i]}."));
            }

            writer.EndNested(list);
        }
    }

    private static uint? UnlessZero(uint? value) => value == 0 ? null : value;
}
