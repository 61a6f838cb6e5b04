using SwarmNet.Cli.Extensions.Subnets;

namespace SwarmNet.Cli.Extensions;

internal abstract partial class CliExtension
{
    static partial void AddSubnets(List<CliExtension> all) => all.Add(new SubnetsExtension());
}
