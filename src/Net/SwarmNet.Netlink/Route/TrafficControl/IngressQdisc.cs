namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>The half of a <see cref="ClsactQdisc"/> that sees what a link receives; its handle is the parent of its filters. A link has one of the two.</summary>
public sealed record IngressQdisc : Qdisc
{
    /// <summary>Has the only handle and parent that it can have.</summary>
    public IngressQdisc() => (Handle, Parent) = (new TcHandle(TcHandle.Ingress.Major), TcHandle.Ingress);

    /// <inheritdoc/>
    public override string Kind => "ingress";

    private protected override bool HasOptions => false;
}
