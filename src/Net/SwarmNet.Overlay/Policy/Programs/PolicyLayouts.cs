using SwarmNet.Overlay.Programs;

namespace SwarmNet.Overlay.Policy;

/// <summary>The keys and values of <see cref="PolicyMaps"/> as programs see them. Each mirrors the record of the same name.</summary>
internal static class PolicyLayouts
{
    internal sealed class Address(Value address) : Layout(address)
    {
        public const int Length = 16;

        public Field Head => U64(0);

        public Field Tail => U64(8);

        public Condition Is(Address other) => Tail == other.Tail && Head == other.Head;
    }

    internal sealed class Port(Value address) : Layout(address)
    {
        public Field Workload => U64(0);

        public Field IsAudit => U64(56);

        public Condition Has(Address own) => own.Is(new(Address + 8)) || own.Is(new(Address + 24)) || own.Is(new(Address + 40));
    }

    internal sealed class PeerKey(Value address) : Layout(address)
    {
        public Field Network => U64(0);

        public Address Peer => new(Address + 8);
    }

    internal sealed class Subject(Value address) : Layout(address)
    {
        public Field Group => U64(0);

        public Field HasAccept => U16(8);

        public Field HasEgress => U16(10);

        public Field IsAudit => U16(12);

        public Field IngressIsolation => U16(14);
    }

    internal sealed class RuleKey(Value address) : Layout(address)
    {
        public const int Length = 32;

        public Field Bits => U64(0);

        public Field Workload => U64(8);

        public Field Peer => U64(16);

        public Field Protocol => U16(24);

        public Field Port => BigEndian16(26);

        public Field Padding => U32(28);
    }

    internal sealed class PrefixKey(Value address) : Layout(address)
    {
        public Field Bits => U32(0);

        public Field IsIPv6 => U32(4);

        public Field Workload => U64(8);

        public Address Destination => new(Address + 16);
    }

    /// <summary>It starts with the key of its port.</summary>
    internal sealed class FlowKey(Value address) : Layout(address)
    {
        public const int Length = 56;

        public Field Namespace => U32(0);

        public Field Link => U32(4);

        public Address Local => new(Address + 8);

        public Address Remote => new(Address + 24);

        public Field LocalPort => U16(40);

        public Field RemotePort => U16(42);

        public Field Protocol => U32(44);

        public Field Peer => U32(48);

        public Field Padding => U32(52);
    }

    internal sealed class Flow(Value address) : Layout(address)
    {
        public Field LeaseEnd => U64(0);

        public Field IsOutbound => U16(8);

        public Field IsCertain => U16(10);

        public Field Verdict => U16(12);

        public Field Closed => U16(14);
    }

    /// <summary>An entry of <see cref="PolicyMaps.RecentFlows"/>. Only programs know it.</summary>
    internal sealed class RecentFlow(Value address) : Layout(address)
    {
        public const int Length = 32;

        public Field Port => U64(0);

        public Field Addresses => U64(8);

        /// <summary>Both TCP ports, and on an ingress network the end of the peer's MAC address.</summary>
        public Field PortsAndPeer => U64(16);

        public Field LeaseEnd => U64(24);
    }

    internal sealed class DenialKey(Value address) : Layout(address)
    {
        public const int Length = 40;

        public Field Client => U64(0);

        public Field Server => U64(8);

        public Address Subject => new(Address + 16);

        public Field Protocol => U16(32);

        public Field Port => U16(34);

        public Field Verdict => U32(36);
    }
}
