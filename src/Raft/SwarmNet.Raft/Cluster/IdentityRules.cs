namespace SwarmNet.Raft;

/// <summary>
/// What keeps clusters apart, and members from being mistaken for each other; all pure. Raft's own messages need no check: they are
/// addressed to a random member ID, which only a cluster that has admitted the member knows. So the checks are on whatever goes by address.
/// </summary>
internal static class IdentityRules
{
    /// <summary>How many former members stay in the address book, so that a leader can tell them from strangers.</summary>
    public const int MaxFormerMembers = 32;

    /// <summary>By the cluster IDs where both have one, and otherwise by the member IDs, which are random too.</summary>
    public static Affiliation AffiliationOf(Introduction other, MemberIdentity own, AddressBook book) =>
        own.ClusterId != 0 && other.ClusterId != 0 ? (own.ClusterId == other.ClusterId ? Affiliation.Same : Affiliation.Foreign)
        : book.Find(other.NodeId) is not null ? Affiliation.Same
        : Affiliation.Unknown;

    /// <summary>Whether the member has nothing from any cluster yet, so that it may join one that it does not know.</summary>
    public static bool IsBlank(AddressBook book, RaftMembership membership) => book.IsEmpty && membership.Equals(RaftMembership.Empty);

    public static bool IsSoleVoter(MemberIdentity own, RaftMembership membership) =>
        membership is { IsJoint: false, Voters: [ulong only] } && only == own.NodeId;

    /// <summary>Whether the folder was last used at another address.</summary>
    public static bool HasMoved(MemberIdentity own, AddressBook book, string address) =>
        book.Applied.TryGetValue(own.NodeId, out string? before) && before != address;

    /// <summary>Why a folder with state must not run here, by what those of its <c>Members</c> say that answer; null when it may.</summary>
    public static string? RefusalOfStart(
        MemberIdentity own, AddressBook book, RaftMembership membership, string address, IReadOnlyDictionary<string, Introduction> others)
    {
        ILookup<Affiliation, KeyValuePair<string, Introduction>> found = others.ToLookup(other => AffiliationOf(other.Value, own, book));

        // Without a move it is the others who are misplaced, such as a founder that has lost its folder and begun again.
        if (HasMoved(own, book, address) && !found.Contains(Affiliation.Same) && found.Contains(Affiliation.Foreign))
        {
            (string at, Introduction other) = found[Affiliation.Foreign].First();
            return $"belongs to cluster {own.ClusterId:x} and was last used at {book.Applied[own.NodeId]}, but the member at {at} belongs "
                + $"to cluster {other.ClusterId:x}. Correct Directory or Members; the folder's data is intact.";
        }

        // A sole voter would serve its own history beside the cluster's.
        return IsSoleVoter(own, membership)
            && found[Affiliation.Same].FirstOrDefault(other => other.Value.Leader == other.Key) is { Key: { } leader }
            ? $"has this member as the only voter, but {leader} leads the same cluster: it is a copy, or was restored from an old backup. "
                + "Keep it, and start this member with a new Directory to join again."
            : null;
    }

    /// <summary>Why a cluster must not be forced out of this folder; null when it may.</summary>
    public static string? RefusalOfForce(MemberIdentity own, IReadOnlyDictionary<string, Introduction> others) =>
        others.FirstOrDefault(other => other.Value.Leader == other.Key && own.ClusterId != 0 && other.Value.ClusterId == own.ClusterId)
            is { Key: { } leader }
            ? $"belongs to a cluster that has a majority, led by {leader}. Start without ForceNewCluster; nothing was changed."
            : null;

    /// <summary>Whether two processes run under one member ID. One process may answer at two addresses.</summary>
    public static bool AreCopies(Introduction one, Introduction other) => one.NodeId == other.NodeId && one.Instance != other.Instance;

    /// <summary>
    /// A leader's answer to a member that hears nothing from it: true for a member, and false for one that it knows to be removed. Null for
    /// a stranger, whose cluster may be another one, or this leader's future if its folder was restored.
    /// </summary>
    public static bool? IsMember(ulong id, RaftMembership membership, AddressBook book) =>
        membership.Contains(id) ? true : book.Applied.ContainsKey(id) ? false : null;

    /// <summary>The address book with a newcomer. A leader that is not in it has forced a new cluster, and forgets the old.</summary>
    public static Dictionary<ulong, string> BookWith(
        IReadOnlyDictionary<ulong, string> book,
        RaftMembership membership,
        (ulong Id, string Address) leader,
        (ulong Id, string Address) newcomer)
    {
        int former = book.ContainsKey(leader.Id) ? MaxFormerMembers : 0;
        return new Dictionary<ulong, string>(
            book.Where(entry => !membership.Contains(entry.Key)).TakeLast(former)
                .Concat(book.Where(entry => membership.Contains(entry.Key))))
        {
            [leader.Id] = leader.Address,
            [newcomer.Id] = newcomer.Address,
        };
    }

    /// <summary>
    /// How many voters a restarted member waits for. A founder that nobody has joined yet waits for a second one, because what a sole voter
    /// acknowledges is on one disk. A cluster that was shrunk or forced to one member is meant to be one.
    /// </summary>
    public static int VotersAtRestart(MemberIdentity own, AddressBook book, int named) =>
        own.WasEverForced || book.Applied.Count > 1 ? 1 : Math.Min(named, 2);
}
