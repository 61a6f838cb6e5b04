using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;

namespace SwarmNet.Engine.Names;

/// <summary>
/// The names in a network's table that only one project sees. Such an entry has no address, and points to a name that everybody sees.
/// Its own name has a prefix that begins with an empty label, so no query can spell it. Not thread-safe.
/// </summary>
internal sealed class ProjectScope(string project)
{
    private const int HashLength = 16;

    private readonly byte[] _prefix = [0, .. SHA256.HashData(Encoding.UTF8.GetBytes(project)).AsSpan(0, HashLength)];
    private readonly List<byte[]> _entries = [];

    /// <summary>The entry by which a name means <paramref name="target"/> in this project; empty if either does not fit.</summary>
    public ByteString EntryOf(string name, string target)
    {
        byte[] key = [.. _prefix, .. NameEntry.Labels(name)];
        var labels = NameEntry.Labels(target);
        return key.Length == _prefix.Length || key.Length > byte.MaxValue || labels.Length == 0
            ? ByteString.Empty
            : ByteString.CopyFrom([NameEntry.Name, (byte)key.Length, .. key, NameEntry.Target, (byte)labels.Length, .. labels]);
    }

    /// <summary>Whether the name is the project's own. Appends the entries of its targets.</summary>
    public bool Find(NameTable table, ReadOnlySpan<byte> name, List<byte[]> found)
    {
        Span<byte> key = stackalloc byte[_prefix.Length + name.Length];
        _prefix.CopyTo(key);
        name.CopyTo(key[_prefix.Length..]);
        _entries.Clear();
        table.Find(NameEntry.Name, key, _entries);
        foreach (var entry in _entries)
        {
            table.Find(NameEntry.Name, NameEntry.First(entry, NameEntry.Target), found);
        }

        return _entries.Count > 0;
    }
}
