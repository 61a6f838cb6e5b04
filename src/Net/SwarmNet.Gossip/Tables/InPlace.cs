using System.Runtime.InteropServices;
using System.Text;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Tables;

/// <summary>Looks into what has arrived without allocating.</summary>
internal static class InPlace
{
    public static ulong Number(this ReadOnlySpan<byte> message, ulong field) => new ProtoReader(message) is var reader && reader.Next(field) ? reader.Number : 0;

    public static ReadOnlySpan<byte> Bytes(this ReadOnlySpan<byte> message, ulong field) => new ProtoReader(message) is var reader && reader.Next(field) ? reader.Bytes : default;

    public static T? Find<T>(this Dictionary<string, T> items, ReadOnlySpan<byte> utf8)
        where T : class
    {
        using PooledBytes buffer = new(sizeof(char) * utf8.Length);
        var chars = MemoryMarshal.Cast<byte, char>(buffer.Span);
        return items.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(chars[..Encoding.UTF8.GetChars(utf8, chars)], out var item) ? item : null;
    }
}
