using SwarmNet.Gossip.Swim;

namespace SwarmNet.Gossip.Tables;

/// <summary>
/// Own entries that go to every node of their network by stream: those that fit no packet, and bursts. A push that fails is made up for by
/// bulk syncs. During a <see cref="Backlog"/> those are frequent, so a push that fits a packet is sent as one.
/// </summary>
internal sealed class Pushes(TableContext context) : IScheduled
{
    private readonly Dictionary<Network, Batch> _batches = [];

    /// <summary>Counts what was added: a peer gets what is newer than its last push.</summary>
    private ulong _serial;

    public StreamLane Lane { get; } = new(context, "push", 16);

    public bool IsQuiet => Lane.IsIdle && _batches.Values.All(batch => !batch.HasNews && batch.Waiting.Count == 0);

    public TimeSpan Due => Lane.Due;

    public void Add(Row row)
    {
        if (!_batches.TryGetValue(row.Network, out var batch))
        {
            _batches[row.Network] = batch = new();

            // The beginning of a burst must not come after its end.
            row.Owner.Rows.Where(own => row.Network.Changes.TransmissionsOf((own.Table, own.Entry.Key)) is not null).ToList().ForEach(Add);
        }

        batch.Keys[(row.Table, row.Entry.Key)] = ++_serial;
        if (batch.Keys.Count > 2 * row.Owner.Rows.Count)
        {
            batch.Keys.Keys.Where(key => row.Network.Find(key.Table, key.Key)?.Owner != row.Owner).ToList().ForEach(key => batch.Keys.Remove(key));
        }

        Wake(row.Network);
    }

    public void AddAll(Network network)
    {
        network.Own.Rows.ToList().ForEach(Add);
        _batches.GetValueOrDefault(network)?.NeedsStreams = true;
    }

    /// <summary>There is more to push, or another peer.</summary>
    public void Wake(Network network)
    {
        if (_batches.TryGetValue(network, out var batch))
        {
            batch.HasNews = true;
            Lane.Wake();
        }
    }

    public void Forget(Network network) => _batches.Remove(network);

    public void Tick()
    {
        Lane.Sleep();
        foreach (var (network, batch) in _batches)
        {
            if (batch.HasNews && Lane.HasCome(batch.NextRound))
            {
                (batch.HasNews, batch.NextRound) = (false, context.Now + (context.Profile.GossipInterval / 4));
                network.Peers.Items.Except(batch.Waiting).ToList().ForEach(batch.Waiting.Enqueue);
            }

            var mayUsePackets = batch is { NeedsStreams: false, Waiting.Count: > 0 } && network.Backlog.IsActive;
            for (var left = batch.Waiting.Count; left > 0 && !Lane.IsFull; left--)
            {
                if (batch.Waiting.Dequeue() is var target && network.Peers.Contains(target)
                    && !TryPush(network, batch, target, mayUsePackets))
                {
                    batch.Waiting.Enqueue(target);
                }
            }

            // A newcomer keeps it for the peers that it has yet to hear of.
            if (!batch.HasNews && batch.Waiting.Count == 0 && network.SettlesAt is { } time && Lane.HasCome(time))
            {
                _batches.Remove(network);
            }
        }
    }

    private bool TryPush(Network network, Batch batch, Attachment target, bool mayUsePacket)
    {
        if (!Lane.Admits(target.Peer))
        {
            return false;
        }

        var rows = batch.Keys.Where(added => added.Value > target.PushedUntil).Select(added => network.Find(added.Key.Table, added.Key.Key)).OfType<Row>().ToList();
        target.PushedUntil = _serial;
        if (rows.Count > 0)
        {
            var message = new DbWriter().Begin(DbMessage.Compound);
            message.TryAdd(context.Writer.NetworkEvent(network.Own));
            rows.ForEach(row => message.TryAdd(context.Writer.TableEvent(row, context.Now)));
            var bytes = message.Finish();
            if (mayUsePacket && bytes.Length <= context.Swim.Outbox.MaxUserBytes)
            {
                context.Swim.Outbox.SendUser(target.Peer.Member, bytes);
            }
            else
            {
                Lane.Send(target.Peer, bytes);
            }
        }

        return true;
    }

    private sealed class Batch
    {
        public Dictionary<(string Table, string Key), ulong> Keys { get; } = [];

        public Queue<Attachment> Waiting { get; } = [];

        public bool HasNews { get; set; }

        /// <summary>Somebody waits until the peers have it.</summary>
        public bool NeedsStreams { get; set; }

        public TimeSpan NextRound { get; set; }
    }
}
