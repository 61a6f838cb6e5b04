using SwarmNet.Bpf;
using SwarmNet.Bpf.Programs;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// For the network's end of its transit link: delivers what the host has decapsulated to the port that its mark names. A packet that is
/// sent over the link in the ordinary way loses its mark between the namespaces, and is dropped.
/// </summary>
internal sealed class DeliverProgram : FastPathProgram
{
    public DeliverProgram(FastPath path, BpfCounters counters, BpfObject? policy)
        : base(path.Maps)
    {
        Field port = Let(Skb.Mark);
        Set(Skb.Mark, 0);
        Count(counters, AcceleratedNetwork.Received);
        Deliver(port, path.Features, policy);
    }
}
