using System.Threading.Channels;
using SwarmNet.Gossip.Tables;

namespace SwarmNet.Gossip;

/// <summary>Events of the tables, from the moment of subscribing. A reader that is 4096 behind gets a <see cref="TableEventKind.Resync"/> instead of what it missed.</summary>
public sealed class TableSubscription : IDisposable
{
    private const int Capacity = 4096;

    private readonly Channel<TableEvent> _channel = Channel.CreateBounded<TableEvent>(Capacity + 1);
    private readonly RowStore _rows;
    private readonly CancellationTokenRegistration _stop;

    internal TableSubscription(RowStore rows, CancellationToken stopping)
    {
        (_rows, _stop) = (rows, stopping.Register(() => _channel.Writer.TryComplete()));
        rows.Changed += Publish;
    }

    /// <summary>The events, in order. Completes when the node or the subscription ends.</summary>
    public ChannelReader<TableEvent> Reader => _channel.Reader;

    /// <summary>Ends the subscription.</summary>
    public void Dispose()
    {
        _rows.Changed -= Publish;
        _stop.Dispose();
        _channel.Writer.TryComplete();
    }

    // The last place is the resync's: whenever an event is dropped, one is still to be read.
    private void Publish(TableEvent change) => _channel.Writer.TryWrite(Reader.Count < Capacity ? change : new(TableEventKind.Resync, "", "", "", default, ""));
}
