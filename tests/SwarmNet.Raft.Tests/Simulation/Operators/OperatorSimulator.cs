namespace SwarmNet.Raft.Tests;

/// <summary>
/// Two clusters of three in virtual time, whose operator makes one mistake after the other. Each mistake lasts through a few elections, and
/// is then repaired as the messages advise. No member may follow another cluster's leader or stop on its word, and after each repair both
/// clusters must have three voters with every committed write.
/// </summary>
internal sealed class OperatorSimulator
{
    private const int SettlingTicks = 3000;

    private readonly EventQueue _events = new();
    private readonly OperatedHost[] _hosts;
    private readonly ulong[] _histories = new ulong[2];
    private readonly HashSet<(ulong History, long Write)> _committed = [];
    private readonly Dictionary<OperatedHost, OperatedFolder> _backups = [];
    private readonly bool _namesAll;
    private ulong _lastId;
    private long _lastWrite;

    public OperatorSimulator(int seed)
    {
        Random = new Random(seed);
        _hosts = [.. Enumerable.Range(0, 6).Select(number => new OperatedHost(this, $"host{number}"))];
        (_namesAll, FoundsWithId) = (Random.Next(2) == 0, Random.Next(4) > 0);
    }

    public Random Random { get; }

    /// <summary>False is the mutant: members believe any leader that they find.</summary>
    public bool ChecksIdentity { get; init; } = true;

    /// <summary>False for clusters that an earlier release has founded.</summary>
    public bool FoundsWithId { get; }

    public int Now { get; private set; }

    public int Writes => _committed.Count;

    public List<string> Story { get; } = [];

    public ulong NewId() => ++_lastId;

    public OperatedHost At(string address) => Array.Find(_hosts, host => host.Address == address)!;

    public void Committed(ulong history, long write) => _committed.Add((history, write));

    public void Send(string? address, RaftMessage message, ulong history)
    {
        if (address is not null && Random.Next(100) > 0)
        {
            _events.After(Random.Next(1, 150), () => At(address).Receive(message, history));
        }
    }

    /// <exception cref="SimulationFailure">A property did not hold.</exception>
    public void Run(IReadOnlyList<Mistake> mistakes, int rounds)
    {
        foreach (OperatedHost host in _hosts)
        {
            host.Members = OptionsOf(host);
            host.Start();
        }

        Until(() => Array.TrueForAll(_hosts, host => host.HasStarted), "the clusters are founded");
        (_histories[0], _histories[1]) = (_hosts[0].Folder!.History, _hosts[3].Folder!.History);
        for (int round = 0; round < rounds; round++)
        {
            Settle();
            OperatedHost host = _hosts[Random.Next(6)];
            OperatedHost other = _hosts.Where(other => other != host).ElementAt(Random.Next(5));
            Mistake mistake = mistakes[Random.Next(mistakes.Count)];
            Story.Add($"{mistake} of {host.Address}, with {other.Address}");
            Action repair = Make(mistake, host, other);
            Disturb();
            repair();
        }

        Settle();
    }

    private int NumberOf(OperatedHost host) => Array.IndexOf(_hosts, host) / 3;

    private OperatedHost[] ClusterOf(OperatedHost host) => _hosts[(3 * NumberOf(host))..][..3];

    private string[] OptionsOf(OperatedHost host) => [.. ClusterOf(host).Take(_namesAll ? 3 : 1).Select(member => member.Address)];

    /// <summary>Returns the repair.</summary>
    private Action Make(Mistake mistake, OperatedHost host, OperatedHost other)
    {
        (OperatedFolder own, OperatedFolder others) = (host.Folder!, other.Folder!);
        OperatedHost[] peers = [.. ClusterOf(host).Where(peer => peer != host)];
        switch (mistake)
        {
            case Mistake.LostFolder:
                host.ForceNewCluster = false;
                Use(host, null);
                return () => Rejoin(host);
            case Mistake.SwappedFolders:
                (host.ForceNewCluster, other.ForceNewCluster) = (false, false);
                Swap(others, own);
                return () => Swap(own, others);
            case Mistake.CopiedFolder:
                host.ForceNewCluster = false;
                Use(host, others.Copy());
                return () => Use(host, own);
            case Mistake.RestoredFolder:
                host.ForceNewCluster = false;
                Use(host, _backups[host].Copy());
                return () => Rejoin(host);
            case Mistake.ReusedAddress:
                OperatedHost stranger = _hosts[3 - (3 * NumberOf(host))];
                (host.Members, host.ForceNewCluster) = (OptionsOf(stranger), false);
                Use(host, null);
                return () =>
                {
                    Until(() => host.HasStarted, "the newcomer has joined");
                    Remove(ClusterOf(stranger), host);
                    host.Members = OptionsOf(host);
                    Use(host, own);
                };
            case Mistake.StaleForce:
                Array.ForEach(peers, peer => peer.Stop(""));
                host.ForceNewCluster = false;
                host.Start();
                host.ForceNewCluster = true;
                host.Start();
                _histories[NumberOf(host)] = own.History;
                Array.ForEach(peers, peer => peer.Start());
                return () => Regrow(host, peers);
            default:
                Array.ForEach(peers, peer => Remove(ClusterOf(host), peer));
                host.Start();
                return () => Regrow(host, peers);
        }

        void Swap(OperatedFolder hosts, OperatedFolder otherOnes)
        {
            other.Stop("");
            Use(host, hosts);
            Use(other, otherOnes);
        }
    }

    private static void Use(OperatedHost host, OperatedFolder? folder)
    {
        host.Folder = folder;
        host.Start();
    }

    /// <summary>Gives a member that is not whole a new folder, and names a running member to it.</summary>
    private void Rejoin(OperatedHost host)
    {
        ulong history = _histories[NumberOf(host)];
        Until(() => !host.IsRunning || host.Folder?.History != history || IsWhole(NumberOf(host)), $"{host.Address} stops or catches up");
        if (!host.IsRunning || host.Folder?.History != history)
        {
            JoinAnew(host, ClusterOf(host).First(peer => peer != host));
        }
    }

    private void Regrow(OperatedHost survivor, OperatedHost[] peers)
    {
        Until(() => survivor.HasStarted, "the only member starts");
        Array.ForEach(peers, peer => peer.Stop(""));
        Array.ForEach(peers, peer => JoinAnew(peer, survivor));
        Array.ForEach(ClusterOf(survivor), host => _backups.Remove(host));
    }

    private void JoinAnew(OperatedHost host, OperatedHost through)
    {
        (host.Members, host.ForceNewCluster) = ([through.Address], false);
        Use(host, null);
        Until(() => host.HasStarted, $"{host.Address} joins again");
        host.Members = OptionsOf(host);
    }

    private void Remove(OperatedHost[] cluster, OperatedHost host)
    {
        ulong id = host.Folder!.Identity.NodeId;
        Until(
            () => cluster.Union([host]).Where(member => member.IsLeader).MaxBy(member => member.Core!.Term) is { Core: { } core } leader
                && !leader.Change(core.Membership.Voters.Contains(id) ? [new MembershipChange(MembershipChangeType.Remove, id)] : [])
                && core.CommitIndex == core.LastIndex && leader != host,
            $"{host.Address} is removed");
    }

    /// <summary>Writes go on, and leaders are restarted with the options that they have.</summary>
    private void Disturb()
    {
        for (int election = 0; election < 3; election++)
        {
            for (int tick = 0; tick < 80; tick++)
            {
                Step(mayWrite: true);
            }

            Array.ForEach(Array.FindAll(_hosts, host => host.IsLeader && Random.Next(3) > 0), host => host.Start());
        }
    }

    /// <summary>All get every write before the next mistake, since a restored folder is a failed member until it catches up.</summary>
    private void Settle()
    {
        Until(() => IsWhole(0) && IsWhole(1), "both clusters are whole");
        foreach (OperatedHost host in _hosts.Where(host => !_backups.ContainsKey(host) || Random.Next(4) == 0))
        {
            _backups[host] = host.Folder!.Copy();
        }
    }

    private bool IsWhole(int number)
    {
        OperatedHost[] cluster = ClusterOf(_hosts[3 * number]);
        return Array.Find(cluster, host => host.IsLeader)?.Core is { Membership: { IsJoint: false, Voters.Count: 3 } members } leader
            && Array.TrueForAll(cluster, host => host is { HasStarted: true, Core: { } core } && members.IsVoter(core.NodeId)
                && host.Folder!.History == _histories[number] && core.AppliedIndex == leader.LastIndex
                && _committed.All(write => write.History != _histories[number] || host.Writes.Contains(write.Write)));
    }

    private void Until(Func<bool> condition, string what)
    {
        for (int deadline = Now + SettlingTicks; !condition(); Step(mayWrite: false))
        {
            if (Now > deadline)
            {
                throw new SimulationFailure(
                    "liveness", $"not in time: {what}\n{string.Join('\n', _hosts.Select(host => host.ToString()))}");
            }
        }
    }

    private void Step(bool mayWrite)
    {
        bool isOver = false;
        Now++;
        _events.After(100, () => isOver = true);
        while (!isOver)
        {
            _events.RunOne();
        }

        foreach (OperatedHost host in _hosts)
        {
            if (mayWrite && host is { IsLeader: true, HasStarted: true } && Random.Next(20) == 0)
            {
                host.Write(++_lastWrite);
            }

            host.Tick();
        }
    }
}
