namespace SwarmNet.Netlink.Route.TrafficControl;

/// <summary>Queues nothing: the place for filters under <see cref="TcHandle.ClsactIngress"/> and <see cref="TcHandle.ClsactEgress"/>, beside the link's own qdisc.</summary>
public sealed record ClsactQdisc : Qdisc
{
    /// <summary>Has the only handle and parent that it can have.</summary>
    public ClsactQdisc() => (Handle, Parent) = (new TcHandle(TcHandle.Ingress.Major), TcHandle.Ingress);

    /// <inheritdoc/>
    public override string Kind => "clsact";

    private protected override bool HasOptions => false;
}
