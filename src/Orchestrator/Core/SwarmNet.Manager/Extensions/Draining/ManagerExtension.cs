namespace SwarmNet.Manager.Extensions;

internal abstract partial class ManagerExtension
{
    static partial void AddDraining(List<ManagerExtension> all) => all.Add(new Draining.DrainingExtension());
}
