using System.Runtime.InteropServices;
using SwarmNet.Bpf;
using SwarmNet.Overlay.Programs;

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

    /// <summary>The part of a <see cref="FlowLayout"/> that the process reads and writes.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 56)]
    internal readonly record struct Flow(
        ulong LeaseEnd, uint NewAddress, ushort NewPort, ushort LargestPacket, int InLink, int OutLink, uint SenderMacEnd);

    internal sealed class KeyLayout(Value address) : Layout(address)
    {
        public const int Length = 16;

        public Field Source => U32(0);

        public Field Destination => U32(4);

        public Field SourcePort => U16(8);

        public Field DestinationPort => U16(10);

        public Field IsReply => U32(12);
    }

    internal sealed class FlowLayout(Value address) : Layout(address)
    {
        public Field LeaseEnd => U64(0);

        /// <summary>The destination of a request, or the source of a reply.</summary>
        public Field NewAddress => U32(8);

        public Field NewPort => U16(12);

        public Field LargestPacket => U16(14);

        /// <summary>The link by which the packet must reach the host.</summary>
        public Field InLink => U32(16);

        public Field OutLink => U32(20);

        /// <summary>Of a request: the last four bytes of the MAC address of <see cref="OutLink"/>.</summary>
        public Field SenderMacEnd => U32(24);

        public Value MacAddresses => Address + 28;

        public Field Mark => U32(40);

        public Field Priority => U32(44);

        public Field ReportedSequence => U32(48);

        /// <summary>Of the packets that the lease is for.</summary>
        public Field Dscp => U32(52);
    }
}
