namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>Backends that sockets may be connected to through a virtual address, and must not stay with.</summary>
/// <param name="ForTcp">No longer listed.</param>
/// <param name="ForUdp">Those, and the drained.</param>
internal readonly record struct LostBackends(HashSet<(Address Vip, Address Backend)> ForTcp, HashSet<(Address Vip, Address Backend)> ForUdp)
{
    public void Add(ServiceKey member, bool byTcp, bool byUdp)
    {
        if (byTcp)
        {
            ForTcp.Add((member.Vip, member.Backend));
        }

        if (byUdp)
        {
            ForUdp.Add((member.Vip, member.Backend));
        }
    }
}
