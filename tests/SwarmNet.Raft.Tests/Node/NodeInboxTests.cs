namespace SwarmNet.Raft.Tests;

public class NodeInboxTests
{
    private const int Overhead = 64;

    [Test]
    public void It_takes_bytes_up_to_its_bound_and_heartbeats_beyond_it()
    {
        NodeInbox inbox = new(100, maxBytes: 1000);
        Assert.That(inbox.TryAdd(Proposal(600 - Overhead)));
        Assert.That(inbox.TryAdd(Proposal(401 - Overhead)), Is.False, "one too many");
        Assert.That(inbox.TryAdd(Proposal(400 - Overhead)));
        Assert.That(inbox.TryAdd(Append(0)), Is.False);
        Assert.That(inbox.TryAdd(new NodeInput(NodeInputKind.Message, new RaftMessage { Type = RaftMessageType.Heartbeat })));
    }

    [Test]
    public void What_alone_exceeds_the_bound_is_taken_when_nothing_else_is_there()
    {
        NodeInbox inbox = new(100, maxBytes: 1000);
        Assert.That(inbox.TryAdd(Append(5000)));
        Assert.That(inbox.TryAdd(Append(0)), Is.False);
    }

    [Test, CancelAfter(30_000)]
    public async Task Who_waits_gets_in_when_the_owner_is_rid_of_what_it_took(CancellationToken cancellationToken)
    {
        NodeInbox inbox = new(100, maxBytes: 1000);
        List<NodeInput> items = [];
        Assert.That(inbox.TryAdd(Proposal(1000 - Overhead)));
        Task<bool> waiting = inbox.AddAsync(Proposal(0), cancellationToken).AsTask();
        Assert.That(inbox.WaitForTurn());
        inbox.Take(ref items);
        Assert.That(items, Has.Count.EqualTo(1));
        Assert.That(inbox.TryAdd(Proposal(0)), Is.False, "it is being worked on");
        Assert.That(inbox.TryEndTurn(heldBytes: 1000, mayGoOn: true));
        Assert.That(inbox.TryAdd(Proposal(0)), Is.False, "the disk has it");
        Assert.That(waiting.IsCompleted, Is.False);
        Assert.That(inbox.TryBeginTurn());
        inbox.TryEndTurn(heldBytes: 0, mayGoOn: false);
        Assert.That(await waiting);
    }

    [Test, CancelAfter(30_000)]
    public async Task Who_waits_for_bytes_is_told_when_it_closes(CancellationToken cancellationToken)
    {
        NodeInbox inbox = new(100, maxBytes: 1000);
        Assert.That(inbox.TryAdd(Proposal(1000)));
        Task<bool> waiting = inbox.AddAsync(Proposal(0), cancellationToken).AsTask();
        inbox.Close();
        Assert.That(await waiting, Is.False);
    }

    [Test, CancelAfter(60_000)]
    public async Task One_thread_at_a_time_has_the_turn_and_nothing_is_left_behind(CancellationToken cancellationToken)
    {
        const int Guests = 3;
        const int Rounds = 3000;
        NodeInbox inbox = new(100, maxBytes: 1000);
        List<NodeInput> items = [];
        int inTurn = 0;
        int overlaps = 0;
        Task own = Task.Factory.StartNew(
            () =>
            {
                while (inbox.WaitForTurn())
                {
                    TakeTurns(mayGoOn: true);
                }
            },
            cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        // Each waits for its input before the next: no later one makes up for a lost wake-up.
        await Task.WhenAll(Enumerable.Range(0, Guests).Select(guest => Task.Run(async () =>
        {
            for (int i = 0; i < Rounds; i++)
            {
                TaskCompletionSource taken = new(TaskCreationOptions.RunContinuationsAsynchronously);
                bool wake = (i + guest) % 3 == 0;
                Assert.That(inbox.TryAdd(new NodeInput(NodeInputKind.Read, Completion: taken), wake));
                if (!wake && inbox.TryBeginTurn())
                {
                    TakeTurns(mayGoOn: i % 2 == 0);
                }

                await taken.Task.WaitAsync(cancellationToken);
            }
        })));
        inbox.Close();
        await own.WaitAsync(cancellationToken);
        Assert.That(overlaps, Is.Zero);
        Assert.That(inbox.TryBeginTurn(), Is.False);

        void TakeTurns(bool mayGoOn)
        {
            do
            {
                Interlocked.Add(ref overlaps, Interlocked.Increment(ref inTurn) - 1);
                inbox.Take(ref items);
                items.ForEach(static item => ((TaskCompletionSource)item.Completion!).SetResult());
                items.Clear();
                Interlocked.Decrement(ref inTurn);
            }
            while (!inbox.TryEndTurn(0, mayGoOn));
        }
    }

    private static NodeInput Proposal(int bytes) => new(NodeInputKind.Proposal, Command: new byte[bytes]);

    private static NodeInput Append(int bytes) => new(
        NodeInputKind.Message, new RaftMessage { Type = RaftMessageType.AppendEntries, Entries = new LogEntry[] { new(1, 1, EntryType.Command, new byte[bytes]) } });
}
