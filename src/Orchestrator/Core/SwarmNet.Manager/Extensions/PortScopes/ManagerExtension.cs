using SwarmNet.Manager.Extensions.PortScopes;

namespace SwarmNet.Manager.Extensions;

internal abstract partial class ManagerExtension
{
    static partial void AddPortScopes(List<ManagerExtension> all) => all.Add(new PortScopesExtension());
}
