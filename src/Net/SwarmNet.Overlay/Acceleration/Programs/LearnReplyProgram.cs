namespace SwarmNet.Overlay.Acceleration;

/// <summary>For the egress hook of a client's link: starts the lease of a reply that <see cref="TranslateProgram"/> has stamped.</summary>
internal sealed class LearnReplyProgram : FlowProgram
{
    public LearnReplyProgram(FastPath path)
        : base(path.Maps.Flows)
    {
        Require(Skb.TcIndex == FlowStamp);
        Set(Skb.TcIndex, 0);
        Learn(isReply: true, path.Options.Lease);
        Return(Next);
    }
}
