using SwarmNet.Manager.Extensions.Subnets;

namespace SwarmNet.Manager.Extensions;

internal abstract partial class ManagerExtension
{
    static partial void AddSubnets(List<ManagerExtension> all) => all.Add(new SubnetsExtension());
}
