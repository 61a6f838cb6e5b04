namespace SwarmNet.Netlink.Route;

/// <summary>An intermediate functional block: what a filter redirects to it waits in its qdisc and then goes on. The way to shape what a link receives.</summary>
public sealed record IfbSpec : LinkSpec
{
    /// <inheritdoc/>
    public override string Kind => "ifb";
}
