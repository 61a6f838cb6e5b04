using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// For the ingress hook of a VXLAN device: grants a lease to the sender of a packet that <see cref="ReceiveProgram"/> has stamped for one.
/// It delivers past the bridge, whose queue would let the packets that follow overtake this one.
/// </summary>
internal sealed class TunnelProgram : FastPathProgram
{
    /// <param name="path">The host's fast path.</param>
    /// <param name="vni">Of the device, as <see cref="FastPathMaps.OnWire"/> gives it.</param>
    /// <param name="policy">See <see cref="FastPathProgram.Deliver"/>.</param>
    public TunnelProgram(FastPath path, uint vni, BpfObject? policy)
        : base(path.Maps)
    {
        Field miss = Let(Skb.TcIndex);
        Set(Skb.TcIndex, 0);
        If(miss == (int)FastPathMiss.Lease, () =>
        {
            Struct<FastPathMaps.Key> sender = KeyOfAddress(vni, Skb.Priority);
            Update(Maps.Senders, sender, new Struct<ulong>(Let(Now + (long)path.Options.Lease.TotalNanoseconds).Address));
            Set(Skb.Priority, 0);
        });

        ReadInnerFrame();
        Struct<FastPathMaps.Endpoint> endpoint = FindEndpoint(vni, Frame.Inner.Destination);
        Require(endpoint.Exists && !MayAnswerProbe && (Frame.IsIPv4 || Frame.InnerIPv6.NextHeader != Icmp6));

        // A sender on the same machine may have left a stamp of its own.
        If(miss > LastMiss, () => Set(miss, (int)FastPathMiss.OtherLink));
        Count(Maps.Counters, miss);
        Require(MaySkipBridge);
        Deliver(endpoint[e => e.Port], path.Features, policy);
    }
}
