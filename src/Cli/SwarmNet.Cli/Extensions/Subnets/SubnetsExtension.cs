namespace SwarmNet.Cli.Extensions.Subnets;

/// <summary>Pools that grow, and ranges that are kept free.</summary>
internal sealed class SubnetsExtension : CliExtension
{
    public override IEnumerable<LabelFlag> SwarmFlags =>
    [
        new("default-addr-pool-add", "cidrs", "Add default address pools, separated by commas"),
        new("reserved-subnets", "cidrs", "Ranges in which no network gets a subnet, separated by commas"),
    ];
}
