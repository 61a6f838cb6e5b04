using System.Net;
using System.Text;

namespace SwarmNet.Gossip;

public sealed partial record Member
{
    private const string FromNode = "Take members from GossipNode.Members or GossipNode.Find.";

    /// <summary>Describes a member that is not taken from a node.</summary>
    [Obsolete(FromNode)]
    public Member(string Name, IPEndPoint EndPoint, MemberState State, ReadOnlyMemory<byte> Meta)
        : this(Encoding.UTF8.GetBytes(Name)) => (this.EndPoint, this.State, this.Meta) = (EndPoint, State, Meta);

    /// <summary>Returns the properties of the same names.</summary>
    [Obsolete("Use the properties.")]
    public void Deconstruct(out string Name, out IPEndPoint EndPoint, out MemberState State, out ReadOnlyMemory<byte> Meta) =>
        (Name, EndPoint, State, Meta) = (this.Name, this.EndPoint, this.State, this.Meta);
}
