using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Microsoft.Extensions.Logging;

namespace SwarmNet.Raft;

/// <summary>What a leader does for the members, itself among them. Elsewhere each call throws <see cref="RaftNotLeaderException"/>.</summary>
[SuppressMessage("Design", "CA1001:Types that own disposable fields should be disposable", Justification = "The semaphore has no wait handle.")]
internal sealed class LeaderService(
    RaftClusterOptions options, RaftNode node, AddressBook book, CallClient calls, RaftTransport transport, ILogger logger)
{
    // One change of the members at a time: each is made from the book and the membership as they are.
    private readonly SemaphoreSlim _changing = new(1);

    public async ValueTask<byte[]> ServeAsync(CallKind kind, byte[] body, CancellationToken cancellationToken)
    {
        switch (kind)
        {
            case CallKind.Propose when ClusterEntry.IsCommand(body):
                await node.ProposeOwnedAsync(body, term: 0, cancellationToken).ConfigureAwait(false);
                return [];
            case CallKind.Admit when body.Length > sizeof(ulong):
                await AdmitAsync(IdOf(body), Encoding.UTF8.GetString(body.AsSpan(sizeof(ulong))), cancellationToken).ConfigureAwait(false);
                return AddressBook.ToBytes(book.Applied);
            case CallKind.Promote when body.Length == sizeof(ulong):
                await ChangeAsync(status => Task.FromResult(Promotion(status.Membership, IdOf(body))), cancellationToken).ConfigureAwait(false);
                return [];
            case CallKind.Remove:
                await ChangeAsync(status => Task.FromResult(Removal(status.Membership, Encoding.UTF8.GetString(body))), cancellationToken).ConfigureAwait(false);
                return [];
            case CallKind.Demote when body.Length == sizeof(ulong):
                await ChangeAsync(status => Task.FromResult(Demotion(status.Membership, IdOf(body))), cancellationToken).ConfigureAwait(false);
                return [];
            case CallKind.IsMember when body.Length == sizeof(ulong):
                return [await IsMemberAsync(IdOf(body), cancellationToken).ConfigureAwait(false) ? (byte)1 : (byte)0];
            case CallKind.Transfer:
                await TransferAsync(Encoding.UTF8.GetString(body), cancellationToken).ConfigureAwait(false);
                return [];
            default:
                throw new RaftMembershipException($"{options.Address} knows no call {(byte)kind} of {body.Length} bytes; run the same version on all members.");
        }
    }

    /// <summary>Of the other voters that are connected, the one with the longest log; 0 = there is none.</summary>
    public async Task<ulong> FindSuccessorAsync(CancellationToken cancellationToken)
    {
        RaftStatus status = Leading();
        return (await node.GetProgressAsync(cancellationToken).ConfigureAwait(false))
            .Where(peer => status.Membership.Voters.Contains(peer.NodeId) && transport.IsConnected(peer.NodeId))
            .OrderByDescending(static peer => (peer.MatchIndex, peer.IsActive))
            .Select(static peer => peer.NodeId)
            .FirstOrDefault();
    }

    private static ulong IdOf(byte[] body) => BinaryPrimitives.ReadUInt64LittleEndian(body);

    private static List<MembershipChange> Demotion(RaftMembership membership, ulong id) =>
        membership.Voters.Contains(id) ? [new MembershipChange(MembershipChangeType.AddLearner, id)] : [];

    // As a change that changes nothing: a majority has confirmed this leader, and its earlier changes have ended.
    private async Task<bool> IsMemberAsync(ulong id, CancellationToken cancellationToken)
    {
        bool? isMember = null;
        await ChangeAsync(
            status =>
            {
                isMember = IdentityRules.IsMember(id, status.Membership, book);
                return Task.FromResult<List<MembershipChange>>([]);
            },
            cancellationToken).ConfigureAwait(false);
        return isMember ?? throw new RaftMembershipException($"The leader at {options.Address} knows no member {id:x}.");
    }

    private async Task TransferAsync(string address, CancellationToken cancellationToken)
    {
        RaftStatus status = Leading();
        if (address == options.Address)
        {
            return;
        }

        ulong[] voters = [.. status.Membership.Voters.Where(id => id != status.NodeId && (address.Length == 0 || book.Find(id) == address))];
        if (voters.Length == 0)
        {
            throw new RaftMembershipException(
                address.Length == 0 ? "There is no other voter to take over; add one first." : $"No voter is at {address}; name a voter.");
        }

        ulong best = address.Length == 0 ? await FindSuccessorAsync(cancellationToken).ConfigureAwait(false) : 0;
        await node.TransferLeadershipAsync(best == 0 ? voters[0] : best, cancellationToken).ConfigureAwait(false);
    }

    private async Task AdmitAsync(ulong id, string address, CancellationToken cancellationToken)
    {
        _ = MemberAddress.Parse(address);
        if (id != node.Status.NodeId || address != options.Address)
        {
            await CheckAddressAsync(id, address, cancellationToken).ConfigureAwait(false);
        }

        await ChangeAsync(
            async status =>
            {
                Dictionary<ulong, string> addresses =
                    IdentityRules.BookWith(book.Applied, status.Membership, (status.NodeId, options.Address), (id, address));
                if (addresses.Count != book.Applied.Count || addresses.Except(book.Applied).Any())
                {
                    await node.ProposeAsync(ClusterEntry.OfAddresses(addresses), status.Term, cancellationToken).ConfigureAwait(false);
                }

                List<MembershipChange> changes = [.. At(status.Membership, address).Where(change => change.NodeId != id)];
                return status.Membership.Contains(id) ? changes : [.. changes, new MembershipChange(MembershipChangeType.AddLearner, id)];
            },
            cancellationToken).ConfigureAwait(false);
    }

    // Whoever had that address is removed, and whoever had that ID is cut off, so both must be true.
    private async Task CheckAddressAsync(ulong id, string address, CancellationToken cancellationToken)
    {
        Introduction asker = await calls.IntroduceAsync(address, cancellationToken).ConfigureAwait(false);
        if (asker.NodeId != id)
        {
            throw new RaftMembershipException(
                $"At {address} the leader finds another member than the one that asks to be there; give each its own address.");
        }

        // An old address that swallows packets must not use up the time that the asker waits.
        string? before = id == node.Status.NodeId ? options.Address : book.Find(id);
        Task<Introduction?> original =
            before is null || before == address ? Task.FromResult<Introduction?>(null) : calls.TryIntroduceAsync(before, cancellationToken);
        await ((Task)original).WaitAsync(MemberAddress.ConnectTimeout / 2, options.TimeProvider, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (id == node.Status.NodeId || (original.IsCompletedSuccessfully
            && await original.ConfigureAwait(false) is { } other && IdentityRules.AreCopies(asker, other)))
        {
            throw new RaftMembershipException(
                $"The folder at {address} is a copy of the one that runs at {before}. To move that member, stop it first; "
                + "to add one, start it with a new Directory.");
        }
    }

    private static List<MembershipChange> Promotion(RaftMembership membership, ulong id) =>
        membership.Learners.Contains(id) ? [new MembershipChange(MembershipChangeType.AddVoter, id)] : [];

    private List<MembershipChange> Removal(RaftMembership membership, string address) => At(membership, address) is { Count: > 0 } changes ? changes
        : throw new RaftMembershipException(
            $"No member is at {address}; there are {string.Join(", ", book.Applied.Where(entry => membership.Contains(entry.Key)).Select(static entry => entry.Value))}.");

    // The removal of who is there.
    private List<MembershipChange> At(RaftMembership membership, string address) => [.. book.Applied
        .Where(entry => entry.Value == address && membership.Contains(entry.Key))
        .Select(static entry => new MembershipChange(MembershipChangeType.Remove, entry.Key))];

    private async Task ChangeAsync(Func<RaftStatus, Task<List<MembershipChange>>> plan, CancellationToken cancellationToken)
    {
        await _changing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // After the read, the book has all that earlier leaders wrote.
            ulong term = Leading().Term;
            await node.ReadIndexAsync(cancellationToken).ConfigureAwait(false);
            RaftStatus status = Leading();
            if (status.Term != term)
            {
                throw new RaftNotLeaderException(status.NodeId, 0);
            }

            List<MembershipChange> changes = await plan(status).ConfigureAwait(false);
            if (changes.Count > 0)
            {
                changes.ForEach(change => ClusterLog.Changing(logger, options.Address, change.Type, change.NodeId, book.Find(change.NodeId)));
                await node.ChangeMembershipAsync(changes, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            _changing.Release();
        }
    }

    private RaftStatus Leading() => node.Status is var status && status.Role == RaftRole.Leader ? status : throw new RaftNotLeaderException(status.NodeId, status.LeaderId);
}
