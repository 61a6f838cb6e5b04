namespace SwarmNet.Netlink.Route;

/// <summary>What the GRE headers of one direction have (RFC 2890).</summary>
/// <param name="Key">Tells tunnels between the same two addresses apart; null = none.</param>
/// <param name="HasChecksum">A checksum.</param>
/// <param name="HasSequence">A sequence number.</param>
public readonly record struct GreHeader(uint? Key = null, bool HasChecksum = false, bool HasSequence = false)
{
    // The first 16 bits of the header.
    private const ushort ChecksumBit = 0x8000;
    private const ushort KeyBit = 0x2000;
    private const ushort SequenceBit = 0x1000;

    internal static GreHeader Take(ref AttributePicker data, ushort flagsType, ushort keyType)
    {
        ushort flags = data.TakeBigEndian16(flagsType) ?? 0;
        uint key = data.TakeBigEndian32(keyType) ?? 0;
        return new GreHeader((flags & KeyBit) != 0 ? key : null, (flags & ChecksumBit) != 0, (flags & SequenceBit) != 0);
    }

    internal void Write(NetlinkWriter writer, ushort flagsType, ushort keyType)
    {
        writer.PutBigEndian(flagsType, (ushort)((Key is null ? 0 : KeyBit) | (HasChecksum ? ChecksumBit : 0) | (HasSequence ? SequenceBit : 0)));
        writer.PutBigEndian(keyType, Key ?? 0);
    }
}
