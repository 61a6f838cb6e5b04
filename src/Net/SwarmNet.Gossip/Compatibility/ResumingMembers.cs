using System.Net;

namespace SwarmNet.Gossip;

/// <summary>Holds the table entries at the address of a member for as long as its metadata says that it is resuming.</summary>
internal sealed class ResumingMembers(IMemberDelegate? next) : IMemberDelegate
{
    private readonly Dictionary<IPEndPoint, string> _resuming = [];

    public static ReadOnlySpan<byte> Meta => "swarmnet-resuming"u8;

    public NetworkDb? Tables { get; set; }

    public void OnMemberEvent(MemberEvent change)
    {
        var (member, address) = (change.Member, change.Member.EndPoint);
        var isResuming = member.IsLive && member.Meta.Span.SequenceEqual(Meta);
        if (isResuming && change.Kind == MemberEventKind.Joined)
        {
            _resuming[address] = member.Name;
            Tables?.Hold(address, TimeSpan.FromSeconds(30));
        }
        else if (!isResuming && _resuming.GetValueOrDefault(address) == member.Name)
        {
            _resuming.Remove(address);
            Tables?.Release(address);
        }

        next?.OnMemberEvent(change);
    }
}
