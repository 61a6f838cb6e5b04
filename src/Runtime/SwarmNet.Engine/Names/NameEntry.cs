using System.Net;
using Google.Protobuf;
using SwarmNet.Dns;

namespace SwarmNet.Engine.Names;

/// <summary>
/// Names that stand for the same addresses and ports: a task's, or those of a virtual address. The first is what PTR and SRV point to; without an address they are
/// merely taken. One array, sent and stored as it is, of fields: <c>kind (1) | length (1) | value</c>. This type walks the fields of one kind.
/// </summary>
internal ref struct NameEntry(ReadOnlySpan<byte> entry, byte kinds)
{
    /// <summary>As <see cref="Labels"/> makes it.</summary>
    public const byte Name = 1;

    /// <summary>4 or 16 bytes.</summary>
    public const byte Address = 2;

    /// <summary>As <see cref="ServicePorts.Field"/> makes it.</summary>
    public const byte Port = 4;

    /// <summary>The name that an entry of a <see cref="ProjectScope"/> points to.</summary>
    public const byte Target = 8;

    private ReadOnlySpan<byte> _rest = entry;

    public ReadOnlySpan<byte> Current { get; private set; }

    /// <summary>Names that no message can carry are left out; empty when none is left.</summary>
    public static ByteString Of(IEnumerable<string> names, IEnumerable<IPAddress?> addresses, IEnumerable<byte[]>? ports = null)
    {
        List<byte> entry = [];
        Append(Name, names.Select(Labels).Where(name => name.Length > 0));
        if (entry.Count > 0)
        {
            Append(Address, addresses.OfType<IPAddress>().Select(address => address.GetAddressBytes()));
            Append(Port, ports ?? []);
        }

        return ByteString.CopyFrom(entry.ToArray());

        void Append(byte kind, IEnumerable<byte[]> values)
        {
            foreach (var value in values)
            {
                entry.AddRange([kind, (byte)value.Length, .. value]);
            }
        }
    }

    /// <summary>A <see cref="WireName"/> in lower case without its final 0; empty for what is no name.</summary>
    public static byte[] Labels(string name) => DnsName.TryParse(name, out var parsed) ? parsed.Wire[..^1].ToArray() : [];

    /// <summary>Empty when there is none.</summary>
    public static ReadOnlySpan<byte> First(ReadOnlySpan<byte> entry, byte kind)
    {
        var fields = new NameEntry(entry, kind);
        return fields.MoveNext() ? fields.Current : [];
    }

    public static bool Has(ReadOnlySpan<byte> entry, byte kind, ReadOnlySpan<byte> value)
    {
        foreach (var field in new NameEntry(entry, kind))
        {
            if (field.SequenceEqual(value))
            {
                return true;
            }
        }

        return false;
    }

    public readonly NameEntry GetEnumerator() => this;

    public bool MoveNext()
    {
        while (_rest is [var kind, var length, .. var rest])
        {
            Current = rest[..length];
            _rest = rest[length..];
            if ((kind & kinds) != 0)
            {
                return true;
            }
        }

        return false;
    }
}
