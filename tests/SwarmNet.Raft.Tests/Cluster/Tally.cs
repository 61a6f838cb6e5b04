namespace SwarmNet.Raft.Tests;

/// <summary>Keeps the commands; the result is how many there are.</summary>
internal sealed class Tally : IStateMachine<int>
{
    private readonly List<byte[]> _commands = [];

    public int Restores { get; private set; }

    public byte[][] Commands
    {
        get
        {
            lock (_commands)
            {
                return [.. _commands];
            }
        }
    }

    public int Apply(ulong index, ReadOnlySpan<byte> command)
    {
        lock (_commands)
        {
            _commands.Add(command.ToArray());
            return _commands.Count;
        }
    }

    public Action<Stream> CaptureSnapshot()
    {
        byte[][] commands = Commands;
        return stream =>
        {
            using BinaryWriter writer = new(stream);
            writer.Write(commands.Length);
            foreach (byte[] command in commands)
            {
                writer.Write(command.Length);
                writer.Write(command);
            }
        };
    }

    public void RestoreSnapshot(ulong index, Stream snapshot)
    {
        using BinaryReader reader = new(snapshot);
        lock (_commands)
        {
            Restores++;
            _commands.Clear();
            for (int count = reader.ReadInt32(); count > 0; count--)
            {
                _commands.Add(reader.ReadBytes(reader.ReadInt32()));
            }
        }
    }
}
