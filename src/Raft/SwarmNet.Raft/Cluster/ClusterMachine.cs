using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace SwarmNet.Raft;

/// <summary>The user's state machine with the members' addresses beside it; keeps the results of the commands that were proposed here.</summary>
internal sealed class ClusterMachine<TResult>(IStateMachine<TResult> machine, AddressBook book) : IStateMachine
{
    private readonly long _proposer = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private readonly ConcurrentDictionary<long, Ticket> _expected = new();
    private long _lastNumber;

    public AddressBook Book => book;

    /// <summary>Makes the entry of a command; its result is kept until <see cref="Forget"/>.</summary>
    public Ticket Expect(ReadOnlySpan<byte> command, out byte[] entry)
    {
        Ticket ticket = new(Interlocked.Increment(ref _lastNumber));
        entry = ClusterEntry.OfCommand(_proposer, ticket.Number, command);
        return _expected[ticket.Number] = ticket;
    }

    public void Forget(Ticket ticket) => _expected.TryRemove(ticket.Number, out _);

    public void Apply(ulong index, ReadOnlySpan<byte> command)
    {
        if (!ClusterEntry.IsCommand(command))
        {
            ApplyAddresses(index, new MemoryStream(command.ToArray()));
            return;
        }

        TResult result = machine.Apply(index, command[ClusterEntry.CommandHeaderBytes..]);
        if (ClusterEntry.ProposerOf(command) == _proposer && _expected.TryGetValue(ClusterEntry.NumberOf(command), out Ticket? ticket))
        {
            ticket.Set(result);
        }
    }

    public Action<Stream> CaptureSnapshot()
    {
        byte[] addresses = ClusterEntry.OfAddresses(book.Applied);
        Action<Stream> writeState = machine.CaptureSnapshot();
        return stream =>
        {
            stream.Write(addresses);
            writeState(stream);
        };
    }

    public void RestoreSnapshot(ulong index, Stream snapshot)
    {
        ApplyAddresses(index, snapshot);
        machine.RestoreSnapshot(index, snapshot);
    }

    private void ApplyAddresses(ulong index, Stream entry)
    {
        if (entry.ReadByte() != ClusterEntry.AddressesKind)
        {
            throw new RaftException($"Entry {index} was not written by this version of RaftCluster; open the folder with what wrote it.");
        }

        book.Apply(entry);
    }

    /// <summary>Where a command's result is put.</summary>
    public sealed class Ticket(long number)
    {
        private volatile bool _isApplied;

        public long Number => number;

        public bool IsApplied => _isApplied;

        public TResult Result { get; private set; } = default!;

        public void Set(TResult result)
        {
            Result = result;
            _isApplied = true;
        }
    }
}
