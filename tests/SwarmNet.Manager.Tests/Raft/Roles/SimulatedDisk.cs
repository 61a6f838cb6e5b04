using SwarmNet.Raft;

namespace SwarmNet.Manager.Raft.Roles;

/// <summary>What a manager keeps through a crash.</summary>
internal sealed class SimulatedDisk(ulong raftId)
{
    public ulong RaftId => raftId;

    public HardState HardState { get; set; }

    public List<LogEntry> Entries { get; } = [];

    public IReadOnlyCollection<RaftPeer> Peers { get; set; } = [];
}
