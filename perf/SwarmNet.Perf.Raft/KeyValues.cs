using System.Buffers.Binary;

namespace SwarmNet.Perf.Raft;

/// <summary>Keys and values. A command is a u16 key length, key and value; its result is the index, as etcd's is its revision.</summary>
internal sealed class KeyValues : SwarmNet.Raft.IStateMachine<ulong>
{
    private readonly Dictionary<string, byte[]> _values = [];

    public static byte[] Command(string key, ReadOnlySpan<byte> value)
    {
        byte[] command = new byte[2 + key.Length + value.Length];
        BinaryPrimitives.WriteUInt16LittleEndian(command, (ushort)key.Length);
        System.Text.Encoding.ASCII.GetBytes(key, command.AsSpan(2));
        value.CopyTo(command.AsSpan(2 + key.Length));
        return command;
    }

    public ulong Apply(ulong index, ReadOnlySpan<byte> command)
    {
        int keyBytes = BinaryPrimitives.ReadUInt16LittleEndian(command);
        _values[System.Text.Encoding.ASCII.GetString(command.Slice(2, keyBytes))] = command[(2 + keyBytes)..].ToArray();
        return index;
    }

    public Action<Stream> CaptureSnapshot()
    {
        KeyValuePair<string, byte[]>[] values = [.. _values];
        return stream =>
        {
            using BinaryWriter writer = new(stream);
            writer.Write(values.Length);
            foreach ((string key, byte[] value) in values)
            {
                writer.Write(key);
                writer.Write(value.Length);
                writer.Write(value);
            }
        };
    }

    public void RestoreSnapshot(ulong index, Stream snapshot)
    {
        _values.Clear();
        using BinaryReader reader = new(snapshot);
        for (int count = reader.ReadInt32(); count > 0; count--)
        {
            _values[reader.ReadString()] = reader.ReadBytes(reader.ReadInt32());
        }
    }
}
