using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace SwarmNet.Bpf.Programs;

/// <summary>
/// An IPv4 or IPv6 prefix as the key of a <see cref="BpfMapType.LpmTrie"/>, or an address as the key of any map. IPv4 is mapped into
/// ::ffff:0:0/96 (RFC 4291 §2.5.5.2), so ::/0 matches both families.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
public readonly record struct AddressKey
{
    internal const int AllBits = 128;

    private const int MappedBits = 96;

    /// <summary>A prefix.</summary>
    public AddressKey(IPNetwork prefix)
    {
        Bits = prefix.PrefixLength + (prefix.BaseAddress.AddressFamily == AddressFamily.InterNetwork ? MappedBits : 0);
        ReadOnlySpan<uint> words = MemoryMarshal.Cast<byte, uint>(prefix.BaseAddress.MapToIPv6().GetAddressBytes());
        (Word0, Word1, Word2, Word3) = (words[0], words[1], words[2], words[3]);
    }

    /// <summary>One address.</summary>
    public AddressKey(IPAddress address)
        : this(new IPNetwork(address.MapToIPv6(), AllBits))
    {
    }

    internal int Bits { get; }

    internal uint Word0 { get; }

    internal uint Word1 { get; }

    internal uint Word2 { get; }

    internal uint Word3 { get; }

    /// <summary>The prefix in its own family.</summary>
    public IPNetwork ToNetwork()
    {
        var address = new IPAddress(MemoryMarshal.AsBytes<uint>([Word0, Word1, Word2, Word3]));
        return address.IsIPv4MappedToIPv6 ? new(address.MapToIPv4(), Bits - MappedBits) : new(address, Bits);
    }

    /// <inheritdoc/>
    public override string ToString() => ToNetwork().ToString();
}
