using System.Net;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using static SwarmNet.Netlink.Route.TrafficControl.TcConstants;

namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>
/// Matches by bytes of the packet (tc-u32(8)). Its handle is listed with that of its table: 0x80000001 for the 1 that was given. A replacement changes
/// class and actions; the kernel keeps the keys.
/// </summary>
public sealed record U32Filter : TcFilter
{
    private const uint TableAndBucket = 0xfffff000;

    /// <summary>All must match; none = every packet. At most 255.</summary>
    public ValueList<U32Key> Keys { get; init; }

    /// <summary>Where it runs.</summary>
    public TcOffload Offload { get; init; }

    /// <inheritdoc/>
    public override string Kind => "u32";

    /// <summary>Null for what is more than keys at fixed places that end the search.</summary>
    internal static U32Filter? Read(int link, TcHandle parent, ref AttributePicker options)
    {
        ReadOnlySpan<byte> bytes = options.TakeBytes(TCA_U32_SEL);
        if (!MemoryMarshal.TryRead(bytes, out tc_u32_sel selector) || selector is not { flags: TC_U32_TERMINAL, hmask: 0 })
        {
            return null;
        }

        ReadOnlySpan<tc_u32_key> listed = MemoryMarshal.Cast<byte, tc_u32_key>(bytes[Unsafe.SizeOf<tc_u32_sel>()..]);
        var keys = new U32Key[selector.nkeys];
        for (int i = 0; i < keys.Length; i++)
        {
            if (i >= listed.Length || listed[i].offmask != 0)
            {
                return null;
            }

            keys[i] = new U32Key(listed[i].off, Swap(listed[i].val), Swap(listed[i].mask));
        }

        options.Drop(TCA_U32_HASH, TCA_U32_PCNT, TCA_U32_PAD);
        return new U32Filter
        {
            Link = link,
            Parent = parent,
            Keys = new ValueList<U32Key>(keys),
            Offload = TakeOffload(ref options, TCA_U32_FLAGS),
            Class = TakeClass(ref options, TCA_U32_CLASSID),
            Actions = TcAction.TakeList(ref options, TCA_U32_ACT),
            OtherOptions = options.Rest(),
        };
    }

    private protected override void WriteOptions(NetlinkWriter writer)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Keys.Count, byte.MaxValue);
        int selector = writer.BeginNested(TCA_U32_SEL, setNestedFlag: false);
        writer.Append(new tc_u32_sel { flags = TC_U32_TERMINAL, nkeys = (byte)Keys.Count });
        foreach (U32Key key in Keys.Span)
        {
            writer.Append(new tc_u32_key { mask = Swap(key.Mask), val = Swap(key.Value), off = key.OffsetBytes });
        }

        writer.EndNested(selector);
        writer.PutUnlessZero(TCA_U32_HASH, Handle & TableAndBucket);
        writer.PutUnlessZero(TCA_U32_FLAGS, (uint)Offload);
        WriteResult(writer, TCA_U32_CLASSID, TCA_U32_ACT);
    }

    private static uint Swap(uint value) => (uint)IPAddress.HostToNetworkOrder((int)value);
}
