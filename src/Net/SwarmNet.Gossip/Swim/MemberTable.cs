using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;
using SwarmNet.Gossip.Wire;

namespace SwarmNet.Gossip.Swim;

/// <summary>
/// The members that a node knows, itself included, in the order of their keys: the ring. By name and by place in O(log n). The tree is persistent, so that
/// tables share what they agree on: a simulator has n of them.
/// </summary>
internal sealed class MemberTable
{
    private ImmutableList<Slot> _slots = [];

    public MemberTable(GossipOptions options, MemberAddress address)
    {
        Self = new(Encoding.UTF8.GetBytes(options.Name))
        {
            Address = address,
            Incarnation = 1,
            Meta = options.Meta.ToArray(),
            ProtocolVersion = new(1, 5, (byte)options.ProtocolVersion),
            DelegateVersion = options.DelegateVersion,
        };
        Set(Self);
    }

    public Member Self { get; private set; }

    public int Count => _slots.Count;

    public int LiveCount { get; private set; }

    /// <summary>Over the live members: the sum of XXH3 of no bytes, seeded with key plus incarnation.</summary>
    public uint Digest { get; private set; }

    public Member this[int index] => _slots[index].Member!;

    public int IndexOf(ulong key) => _slots.BinarySearch(new(key, null));

    public Member? Find(ulong key) => IndexOf(key) is >= 0 and var index ? this[index] : null;

    public Member? Find(ReadOnlySpan<byte> name) => Find(Member.KeyOf(name));

    public Member[] ToArray() => [.. _slots.Select(slot => slot.Member!)];

    public Member Set(Member member)
    {
        var index = IndexOf(member.Key);
        Tally(index < 0 ? null : this[index], -1);
        Tally(member, 1);
        _slots = index < 0 ? _slots.Insert(~index, new(member.Key, member)) : _slots.SetItem(index, new(member.Key, member));
        Self = member.Key == Self.Key ? member : Self;
        return member;
    }

    /// <summary>One that is not live.</summary>
    public void Remove(Member member) => _slots = _slots.RemoveAt(IndexOf(member.Key));

    /// <summary>Knows from now on what another table knows, which has this node too. O(1).</summary>
    public void CopyFrom(MemberTable other) => (_slots, LiveCount, Digest) = (other._slots, other.LiveCount, other.Digest);

    private void Tally(Member? member, int sign)
    {
        if (member is { IsLive: true })
        {
            LiveCount += sign;
            Digest += (uint)sign * (uint)XxHash3.HashToUInt64([], (long)(member.Key + member.Incarnation));
        }
    }

    private readonly record struct Slot(ulong Key, Member? Member) : IComparable<Slot>
    {
        public int CompareTo(Slot other) => Key.CompareTo(other.Key);
    }
}
