using SwarmNet.Bpf;

namespace SwarmNet.Overlay.Acceleration;

/// <summary>
/// The TCP connections to published ports that programs may translate, with one entry for each direction. <see cref="FlowAdmission"/>
/// adds them. Programs write their leases, and remove them when the connection closes. Addresses and ports are as on the wire.
/// </summary>
internal sealed class FlowTable : IDisposable
{
    public const int MaxConnections = 4096;

    public FlowTable()
    {
        Flows = BpfMap.Create<Key, Flow>(BpfMapType.Hash, 2 * MaxConnections, "fast_flows");
        try
        {
            Reports = BpfRingBuffer.Create(16_384, "fast_reports");
        }
        catch
        {
            Flows.Dispose();
            throw;
        }
    }

    public BpfMap<Key, Flow> Flows { get; }

    /// <summary>The keys of replies whose connections need the attention of <see cref="FlowAdmission"/>.</summary>
    public BpfRingBuffer Reports { get; }

    public void Dispose()
    {
        Flows.Dispose();
        Reports.Dispose();
    }

    /// <summary>A packet as it reaches the host.</summary>
    internal readonly record struct Key(uint Source, uint Destination, ushort SourcePort, ushort DestinationPort, uint IsReply);

    /// <param name="LeaseEnd">CLOCK_MONOTONIC, in nanoseconds.</param>
    /// <param name="NewAddress">The destination of a request, or the source of a reply.</param>
    /// <param name="NewPort">Likewise.</param>
    /// <param name="LargestPacket">That has passed the kernel's path.</param>
    /// <param name="InLink">The link by which the packet must reach the host.</param>
    /// <param name="OutLink">The link by which it leaves.</param>
    /// <param name="SenderMacEnd">Of a request: the last four bytes of the MAC address of <paramref name="OutLink"/>.</param>
    /// <param name="MacAddresses">Only programs write this and what follows.</param>
    /// <param name="Mark">What the kernel's path has given the packet.</param>
    /// <param name="Priority">Likewise.</param>
    /// <param name="ReportedSequence">The sequence number at the last report.</param>
    /// <param name="Dscp">Of the packets that the lease is for.</param>
    internal readonly record struct Flow(
        ulong LeaseEnd, uint NewAddress, ushort NewPort, ushort LargestPacket, int InLink, int OutLink, uint SenderMacEnd,
        MacAddresses MacAddresses = default, uint Mark = 0, uint Priority = 0, uint ReportedSequence = 0, uint Dscp = 0);

    /// <summary>The first 12 bytes of an Ethernet header.</summary>
    internal readonly record struct MacAddresses(uint First, uint Second, uint Third);
}
