using SwarmNet.Cli.Extensions.PortScopes;

namespace SwarmNet.Cli.Extensions;

internal abstract partial class CliExtension
{
    static partial void AddPortScopes(List<CliExtension> all) => all.Add(new PortScopesExtension());
}
