using SwarmNet.Gossip.Swim;

namespace SwarmNet.Gossip.Tables;

/// <summary>The tables as delegates of a membership, which needs those before the tables can be made on it.</summary>
internal sealed class TableDelegates : IMemberDelegate, IMessageDelegate, IStateDelegate
{
    private IMemberDelegate? _events;
    private TableCore _core = null!;

    public GossipOptions Configure(GossipOptions options)
    {
        if (options.Serf is not null)
        {
            throw new ArgumentException("A Serf pool cannot carry tables; leave Serf unset, or start a GossipNode of its own for it.");
        }

        _events = options.Events;
        options = options.DelegateVersion == default ? options with { DelegateVersion = TableDigests.Version } : options;
        return options is { Messages: null, State: null } ? options with { Events = this, Messages = this, State = this }
            : throw new ArgumentException("The tables are this pool's messages and state; leave Messages and State unset, or start a GossipNode of its own for them.");
    }

    public TableCore Attach(SwimCore swim) => _core = new(swim);

    public void OnMemberEvent(MemberEvent change)
    {
        try
        {
            _events?.OnMemberEvent(change);
        }
        finally
        {
            _core.Hear(change);
        }
    }

    public bool OnMessage(ReadOnlySpan<byte> message)
    {
        _core.Receive(message);
        return false;
    }

    public ReadOnlyMemory<byte> LocalState(bool isJoin) => _core.Attachments.LocalState(isJoin);

    public void MergeRemoteState(ReadOnlySpan<byte> state, bool isJoin) => _core.Merge(state);
}
