using System.Security.Cryptography;

namespace SwarmNet.Raft;

/// <summary>The user's state machine with the members' addresses beside it; keeps the results of the commands that were proposed here.</summary>
internal sealed class ClusterMachine<TResult>(IStateMachine<TResult> machine, AddressBook book) : IStateMachine
{
    private readonly long _proposer = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private readonly Lock _gate = new();

    // Under the gate.
    private readonly Dictionary<long, ProposalTicket<TResult>> _expected = [];

    private long _lastNumber;

    public AddressBook Book => book;

    /// <summary>Makes the entry of a command; its result is kept until <see cref="Forget"/>.</summary>
    public void Expect(ReadOnlySpan<byte> command, ProposalTicket<TResult> ticket)
    {
        long number = Interlocked.Increment(ref _lastNumber);
        ticket.Entry = ClusterEntry.OfCommand(_proposer, number, command);
        lock (_gate)
        {
            _expected[number] = ticket;
        }
    }

    public void Forget(ProposalTicket<TResult> ticket)
    {
        lock (_gate)
        {
            _expected.Remove(ClusterEntry.NumberOf(ticket.Entry));
        }
    }

    public void Apply(ulong index, ReadOnlySpan<byte> command)
    {
        if (!ClusterEntry.IsCommand(command))
        {
            ApplyAddresses(index, new MemoryStream(command.ToArray()));
            return;
        }

        TResult result = machine.Apply(index, command[ClusterEntry.CommandHeaderBytes..]);
        if (ClusterEntry.ProposerOf(command) == _proposer)
        {
            lock (_gate)
            {
                _expected.GetValueOrDefault(ClusterEntry.NumberOf(command))?.Set(result);
            }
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
        SnapshotRestore.Run(machine, index, snapshot);
    }

    private void ApplyAddresses(ulong index, Stream entry)
    {
        if (entry.ReadByte() != ClusterEntry.AddressesKind)
        {
            throw new RaftException($"Entry {index} was not written by this version of RaftCluster; open the folder with what wrote it.");
        }

        book.Apply(entry);
    }
}
