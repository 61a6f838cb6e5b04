using System.Text;

namespace SwarmNet.Raft;

/// <summary>
/// Which member is where. The book is in the log, ahead of the entry that makes a newcomer a member: whoever has a voter in its log has its address too.
/// As bytes: u16 count, then each a u64 id and its address as <see cref="BinaryWriter"/> writes a string. Any thread may use it.
/// </summary>
internal sealed class AddressBook
{
    // Replaced whole.
    private volatile Dictionary<ulong, string> _applied = [];
    private volatile Dictionary<ulong, string> _heard = [];
    private volatile Dictionary<ulong, string> _leader = [];

    /// <summary>The book as of the last entry applied.</summary>
    public IReadOnlyDictionary<ulong, string> Applied => _applied;

    public bool IsEmpty => _applied.Count == 0 && _heard.Count == 0;

    public static byte[] ToBytes(IReadOnlyDictionary<ulong, string> addresses)
    {
        using MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes);
        writer.Write(checked((ushort)addresses.Count));
        foreach ((ulong id, string address) in addresses)
        {
            writer.Write(id);
            writer.Write(address);
        }

        return bytes.ToArray();
    }

    public string? Find(ulong id) => _leader.GetValueOrDefault(id) ?? _heard.GetValueOrDefault(id) ?? _applied.GetValueOrDefault(id);

    public void Apply(Stream bytes) => _applied = Read(bytes);

    /// <summary>Takes the leader's book, which a newcomer needs to answer it, for as long as its own log is behind.</summary>
    public void Hear(byte[] bytes) => _heard = Read(new MemoryStream(bytes));

    /// <summary>Takes where this term's leader is. A member that missed its arrival or its move could never answer it otherwise.</summary>
    public void HearLeader(ulong id, string address) => _leader = new() { [id] = address };

    public void ForgetHeard() => _heard = [];

    private static Dictionary<ulong, string> Read(Stream bytes)
    {
        using BinaryReader reader = new(bytes, Encoding.UTF8, leaveOpen: true);
        Dictionary<ulong, string> addresses = [];
        for (int count = reader.ReadUInt16(); count > 0; count--)
        {
            addresses[reader.ReadUInt64()] = reader.ReadString();
        }

        return addresses;
    }
}
