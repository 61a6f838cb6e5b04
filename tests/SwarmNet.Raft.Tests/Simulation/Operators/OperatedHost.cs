namespace SwarmNet.Raft.Tests;

/// <summary>An address with a folder and options, and what <see cref="ClusterMember"/> does there, on the real core and rules.</summary>
internal sealed class OperatedHost(OperatorSimulator simulator, string address)
{
    private ulong _instance;
    private ulong _locatedTerm;
    private bool _hasHeardLeader;
    private int _voters;

    public string Address => address;

    public OperatedFolder? Folder { get; set; }

    public string[] Members { get; set; } = [];

    public bool ForceNewCluster { get; set; }

    public bool IsRunning { get; private set; }

    /// <summary>Whether its start has returned.</summary>
    public bool HasStarted { get; private set; }

    /// <summary>Null while it is stopped, or has no folder yet.</summary>
    public RaftCore? Core { get; private set; }

    public AddressBook Book { get; private set; } = new();

    /// <summary>The numbers of the writes that it has applied.</summary>
    public HashSet<long> Writes { get; } = [];

    public string StoppedBecause { get; private set; } = "";

    public bool IsLeader => Core?.Role == RaftRole.Leader;

    private MemberIdentity Identity => Folder!.Identity;

    private bool Checks => simulator.ChecksIdentity;

    public void Start()
    {
        Stop("");
        (IsRunning, _instance, _locatedTerm, Book) = (true, simulator.NewId(), 0, new AddressBook());
        if (Folder is null)
        {
            return;
        }

        Folder.Identity = Identity.AtStart(ForceNewCluster, simulator.NewId);
        bool forces = Identity.Recovery == ForcedRecovery.Begun;
        if (forces)
        {
            Folder.HardState = new HardState(Folder.HardState.Term + 1, Identity.NodeId, Folder.HardState.Commit);
            byte[] alone = new RaftMembership([Identity.NodeId]).ToBytes();
            Folder.Entries.Add(new LogEntry(Folder.HardState.Term, (ulong)Folder.Entries.Count + 1, EntryType.Membership, alone));
            (Folder.Identity, Folder.History) = (Identity with { Recovery = ForcedRecovery.Done }, simulator.NewId());
        }

        Open();
        _voters = IdentityRules.VotersAtRestart(Identity, Book, Members.Union([address]).Count());
        if (Checks && !forces && IdentityRules.RefusalOfStart(Identity, Book, Core!.Membership, address, Survey(Members)) is { } refusal)
        {
            Stop(refusal);
        }
    }

    public void Stop(string reason)
    {
        (IsRunning, HasStarted, Core, StoppedBecause) = (false, false, null, reason);
        Writes.Clear();
    }

    public void Tick()
    {
        if (!IsRunning)
        {
            return;
        }

        if (Core is null)
        {
            FoundOrJoin();
            return;
        }

        Core.Tick();
        Drain();
        if (!HasStarted)
        {
            AskForRole();
        }
        else if (simulator.Now % 5 == 0)
        {
            WatchForRemoval();
        }
    }

    public void Receive(RaftMessage message, ulong history)
    {
        if (Core?.NodeId != message.To)
        {
            return;
        }

        if (message.Type is RaftMessageType.AppendEntries or RaftMessageType.Heartbeat)
        {
            _hasHeardLeader = true;
            Folder!.History = Folder.History is 0 || Folder.History == history
                ? history
                : throw new SimulationFailure("one history", $"{address} follows a leader of another cluster than its log's");
        }

        try
        {
            Core.Step(message);
            Drain();
        }
        catch (RaftLostEntriesException lost)
        {
            Stop(lost.Message);
        }
    }

    public void Write(long number) => Core!.Propose(ClusterEntry.OfCommand(0, number, []), out _);

    /// <summary>One step towards this membership; false when it is in force.</summary>
    public bool Change(IEnumerable<MembershipChange> changes)
    {
        MembershipChange[] all = [.. changes];
        return all.Length > 0 ? Core!.ProposeMembership(all, out _, out _) != ProposeStatus.Invalid : Core!.Membership.IsJoint;
    }

    public override string ToString() => $"{address} {(IsRunning ? HasStarted ? "runs" : "starts" : $"is stopped ({StoppedBecause})")}"
        + $" in history {Folder?.History} as {Core?.NodeId} {Core?.Role}, {Core?.Membership}, "
        + $"applied {Core?.AppliedIndex} of {Core?.LastIndex}, {Writes.Count} writes, {string.Join(' ', Book.Applied)}";

    private Introduction Introduce() => new(
        Core?.NodeId ?? 0, Core is not null, Members[0], IsLeader ? address : Book.Find(Core?.LeaderId ?? 0) ?? "", false,
        Folder?.Identity.ClusterId ?? 0, _instance);

    private Dictionary<string, Introduction> Survey(IEnumerable<string> addresses) => addresses.Distinct().Select(simulator.At)
        .Where(other => other != this && other.IsRunning).ToDictionary(other => other.Address, other => other.Introduce());

    private void FoundOrJoin()
    {
        Dictionary<string, Introduction> others = Survey(Members);
        bool joins = others.Values.Any(other => other.HasCluster);
        if (joins || (Members[0] == address && others.Count == Members.Length - 1))
        {
            ulong id = simulator.NewId();
            Folder = new OperatedFolder(joins ? RaftMembership.Empty : new RaftMembership([id]))
            {
                Identity = new MemberIdentity(id, id, joins || !simulator.FoundsWithId ? 0 : simulator.NewId()),
                History = joins ? 0 : simulator.NewId(),
            };
            _voters = joins ? 2 : Members.Length;
            Open();
        }
    }

    private void Open()
    {
        Core = new RaftCore(new RaftCoreOptions
        {
            NodeId = Identity.NodeId,
            Membership = Folder!.First,
            Seed = simulator.Random.Next(),
            HardState = Folder.HardState,
            Entries = [.. Folder.Entries],
        });
        if (Core.IsSoleVoter)
        {
            Core.Campaign();
        }

        Drain();
    }

    private void Drain()
    {
        while (Core!.TryGetReady(out RaftReady? ready))
        {
            Folder!.HardState = ready.MustSync ? ready.HardState : Folder.HardState;
            if (ready.Entries is [LogEntry first, ..])
            {
                Folder.Entries.RemoveAll(entry => entry.Index >= first.Index);
                Folder.Entries.AddRange(ready.Entries);
            }

            foreach (RaftMessage message in ready.ImmediateMessages.Concat(ready.Messages))
            {
                simulator.Send(Book.Find(message.To), message with { Entries = message.Entries.ToArray() }, Folder.History);
            }

            foreach (byte[] command in ready.CommittedEntries.Where(entry => entry.Type == EntryType.Command)
                .Select(entry => entry.Data.ToArray()))
            {
                if (!ClusterEntry.IsCommand(command))
                {
                    Book.Apply(new MemoryStream(command, 1, command.Length - 1));
                }
                else if (Writes.Add(ClusterEntry.NumberOf(command)))
                {
                    simulator.Committed(Folder.History, ClusterEntry.NumberOf(command));
                }
            }

            Core.Advance();
        }
    }

    /// <summary>As <see cref="LeaderSearch"/>; only a leader that a majority confirms serves a call.</summary>
    private OperatedHost? FindLeader(bool needsQuorum = true)
    {
        bool isBlank = IdentityRules.IsBlank(Book, Core!.Membership);
        OperatedHost? found = IsLeader ? this : Survey(Members.Union(Book.Applied.Values)).Values
            .Where(other => other.Leader.Length > 0).Select(other => simulator.At(other.Leader)).OrderBy(_ => simulator.Random.Next())
            .FirstOrDefault(leader => leader.IsLeader && (!Checks || IsOwn(leader)));
        if (found is not null && Identity.ClusterId == 0)
        {
            Folder!.Identity = Identity with { ClusterId = found.Identity.ClusterId };
        }

        return !needsQuorum || found?.HasQuorum() == true ? found : null;

        bool IsOwn(OperatedHost leader) => IdentityRules.AffiliationOf(leader.Introduce(), Identity, Book) switch
        {
            Affiliation.Unknown => isBlank || IdentityRules.IsMember(Core.NodeId, leader.Core!.Membership, leader.Book) == true,
            var known => known == Affiliation.Same,
        };
    }

    private bool HasQuorum() => Core!.CommitIndex == Core.LastIndex && !Core.Membership.IsJoint && 2 * Core.Membership.Voters.Count(
        id => id == Core.NodeId
            || (Book.Find(id) is { } at && simulator.At(at).Core is { } other && (other.NodeId, other.Term) == (id, Core.Term)))
        > Core.Membership.Voters.Count;

    private void WatchForRemoval()
    {
        if (!_hasHeardLeader && !IsLeader && FindLeader() is { Core.Membership: var members } leader
            && (Checks ? IdentityRules.IsMember(Core!.NodeId, members, leader.Book) : members.Contains(Core!.NodeId)) == false)
        {
            Stop(leader.Folder!.History == Folder!.History
                ? "removed"
                : throw new SimulationFailure("removal", $"{address} stops as removed, on the word of another cluster's leader"));
        }
        else if ((_hasHeardLeader || IsLeader) && _locatedTerm != Core!.Term && FindLeader(needsQuorum: false) is { } found)
        {
            Book.HearLeader(found.Core!.NodeId, found.Address);
            _locatedTerm = found.Core.NodeId == Core.LeaderId ? Core.Term : 0;
        }

        _hasHeardLeader = false;
    }

    private void AskForRole()
    {
        ulong id = Core!.NodeId;
        if (Core.Membership.IsVoter(id) && Book.Applied.GetValueOrDefault(id) == address)
        {
            HasStarted = Core.Membership.Voters.Count >= _voters;
            Book.ForgetHeard();
        }
        else if (FindLeader() is { } leader)
        {
            string? before = id == leader.Core!.NodeId ? leader.Address : leader.Book.Find(id);
            if (Checks && before is not null && Survey([before]).Values.Any(other => IdentityRules.AreCopies(Introduce(), other)))
            {
                Stop("a copy");
                return;
            }

            Book.Hear(AddressBook.ToBytes(leader.Book.Applied));
            leader.Admit(id, address, hasCaughtUp: Core.CommitIndex == leader.Core.CommitIndex);
        }
    }

    /// <summary>The next step of <see cref="LeaderService"/>: the address, the learner in the place of who was there, the vote.</summary>
    private void Admit(ulong id, string at, bool hasCaughtUp)
    {
        RaftMembership members = Core!.Membership;
        Dictionary<ulong, string> book = IdentityRules.BookWith(Book.Applied, members, (Core.NodeId, address), (id, at));
        if (book.Count != Book.Applied.Count || book.Except(Book.Applied).Any())
        {
            Core.Propose(ClusterEntry.OfAddresses(book), out _);
            return;
        }

        IEnumerable<MembershipChange> replaced = book.Where(entry => entry.Value == at && entry.Key != id && members.Contains(entry.Key))
            .Select(entry => new MembershipChange(MembershipChangeType.Remove, entry.Key));
        Change(!members.Contains(id) ? replaced.Append(new MembershipChange(MembershipChangeType.AddLearner, id))
            : hasCaughtUp && !members.IsVoter(id) ? replaced.Append(new MembershipChange(MembershipChangeType.AddVoter, id))
            : replaced);
    }
}
