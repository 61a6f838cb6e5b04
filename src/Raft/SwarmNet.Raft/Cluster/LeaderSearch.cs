using System.Buffers.Binary;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>Finds the leader of this member's own cluster at the addresses that it knows, and learns the cluster's ID.</summary>
internal sealed class LeaderSearch(RaftClusterOptions options, MemberIdentity identity, AddressBook book, CallClient calls, ILogger logger)
{
    private readonly Dictionary<string, ulong> _ignored = [];
    private volatile MemberIdentity _identity = identity;

    /// <summary>Changed by the start, and after it by the removal watch.</summary>
    public MemberIdentity Identity { get => _identity; set => _identity = value; }

    /// <summary>What the other <see cref="RaftClusterOptions.Members"/> say of themselves, if they answer the first try.</summary>
    public async Task<Dictionary<string, Introduction>> SurveyAsync(CancellationToken cancellationToken)
    {
        string[] others = [.. options.Members.Where(address => address != options.Address).Distinct()];
        Introduction?[] answers =
            await Task.WhenAll(others.Select(address => calls.TryIntroduceAsync(address, cancellationToken))).ConfigureAwait(false);
        return others.Zip(answers).Where(static other => other.Second is not null)
            .ToDictionary(static other => other.First, static other => other.Second!);
    }

    /// <summary>The leader's address and ID.</summary>
    /// <exception cref="RaftUnavailableException">No leader of this cluster is found.</exception>
    /// <exception cref="RaftMembershipException">The folder is empty, and its members are of different clusters.</exception>
    public async Task<(string Address, ulong Id)> FindAsync(RaftNode node, CancellationToken cancellationToken)
    {
        if (node.Status.Role == RaftRole.Leader)
        {
            return (options.Address, Identity.NodeId);
        }

        bool isBlank = IdentityRules.IsBlank(book, node.Status.Membership);
        if (isBlank && Identity.ClusterId == 0)
        {
            RequireOneCluster(await SurveyAsync(cancellationToken).ConfigureAwait(false));
        }

        string[] others = [.. options.Members.Union(book.Applied.Values).Where(address => address != options.Address)];
        string problem = $"None of {string.Join(", ", others)} answers and knows a leader.";
        await foreach (Task<(string, Introduction)?> answer in Task.WhenEach(
            others.Select(address => AskForLeaderAsync(address, cancellationToken))).ConfigureAwait(false))
        {
            if (await answer.ConfigureAwait(false) is not (string address, Introduction leader))
            {
                continue;
            }

            Affiliation affiliation = IdentityRules.AffiliationOf(leader, Identity, book);
            if (affiliation == Affiliation.Same || (affiliation == Affiliation.Unknown
                && (isBlank || await IsMemberAsync((address, leader.NodeId), cancellationToken).ConfigureAwait(false) == true)))
            {
                Adopt(leader.ClusterId);
                return (address, leader.NodeId);
            }

            problem = $"The leader at {address} is not of the cluster that {options.Directory} belongs to.";
            if (_ignored.GetValueOrDefault(address) != leader.NodeId)
            {
                _ignored[address] = leader.NodeId;
                ClusterLog.ForeignLeader(logger, options.Address, address, leader.ClusterId, Identity.ClusterId);
            }
        }

        throw new RaftUnavailableException(problem);
    }

    /// <summary>Gives the book this leader's address, and the folder the cluster's ID. False when another leads.</summary>
    /// <exception cref="RaftUnavailableException">No leader of this cluster is found.</exception>
    public async Task<bool> LocateAsync(RaftNode node, ulong leaderId, CancellationToken cancellationToken)
    {
        (string address, ulong id) = leaderId != Identity.NodeId && Identity.ClusterId != 0 && book.Find(leaderId) is { } known
            && (await calls.TryIntroduceAsync(known, cancellationToken).ConfigureAwait(false))?.NodeId == leaderId
            ? (known, leaderId)
            : await FindAsync(node, cancellationToken).ConfigureAwait(false);
        book.HearLeader(id, address);
        return id == leaderId;
    }

    /// <summary>What a leader says of this member; null when it cannot tell, or runs a release that does not know the question.</summary>
    public async Task<bool?> IsMemberAsync((string Address, ulong Id) leader, CancellationToken cancellationToken)
    {
        byte[] id = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(id, Identity.NodeId);
        try
        {
            return await calls.CallAsync(leader, CallKind.IsMember, id, cancellationToken).ConfigureAwait(false) is not [0];
        }
        catch (RaftException)
        {
            return null;
        }
    }

    /// <summary>Takes a cluster ID if the folder has none yet.</summary>
    public void Adopt(ulong clusterId)
    {
        if (Identity.ClusterId == 0 && clusterId != 0)
        {
            MemberIdentity adopted = Identity with { ClusterId = clusterId };
            adopted.Save(options);
            Identity = adopted;
        }
    }

    private void RequireOneCluster(Dictionary<string, Introduction> others)
    {
        if (others.Where(static other => other.Value.ClusterId != 0).DistinctBy(static other => other.Value.ClusterId).ToList()
            is [var one, var other, ..])
        {
            throw new RaftMembershipException(
                $"{options.Address} does not know which cluster to join: {one.Key} belongs to {one.Value.ClusterId:x}, and {other.Key} to "
                + $"{other.Value.ClusterId:x}. Name the members of one cluster in Members.");
        }
    }

    // The leader is asked itself, because its address may have passed to another.
    private async Task<(string, Introduction)?> AskForLeaderAsync(string address, CancellationToken cancellationToken)
    {
        Introduction? other = await calls.TryIntroduceAsync(address, cancellationToken).ConfigureAwait(false);
        if (other is { Leader.Length: > 0 } && other.Leader != address)
        {
            address = other.Leader;
            other = await calls.TryIntroduceAsync(address, cancellationToken).ConfigureAwait(false);
        }

        return other?.Leader == address ? (address, other) : null;
    }
}
