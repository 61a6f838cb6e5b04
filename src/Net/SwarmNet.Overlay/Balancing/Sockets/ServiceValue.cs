namespace SwarmNet.Overlay.Balancing.Sockets;

/// <summary>
/// The kernel gives the memory of an entry that was replaced to the next one at once, while a program may still hold its address. So programs believe what they have read only if
/// <see cref="Check"/> is still their service's afterwards, and write nowhere but to <see cref="Scratch"/>.
/// </summary>
/// <param name="Check"><see cref="ServiceKey.Check"/>.</param>
/// <param name="Data">Of a slot the backend; of others what the properties say.</param>
/// <param name="Scratch">Of a header the turn; of a member whether it was chosen, a byte for TCP and one for UDP.</param>
internal readonly record struct ServiceValue(uint Check, Address Data, uint Scratch = 0)
{
    public const uint UsedByTcp = 0xff, UsedByUdp = 0xff00;

    /// <summary>Of a header.</summary>
    public uint Slots => Data.Word0;

    /// <summary>Of a header: 0 = none, else one more than the seconds for which a client is remembered.</summary>
    public uint Affinity => Data.Word1;

    /// <summary>Of a header: how long an idle socket stays with its backend.</summary>
    public uint UdpSeconds => Data.Word2;

    /// <summary>Of a member.</summary>
    public uint Weight => Data.Word0;

    /// <summary>Of a member: the byte of <see cref="UsedByTcp"/>.</summary>
    public byte TcpUse => (byte)Scratch;

    /// <summary>Of a member: the byte of <see cref="UsedByUdp"/>.</summary>
    public byte UdpUse => (byte)(Scratch >> 8);
}
