using SwarmNet.Manager.Extensions.Stopping;

namespace SwarmNet.Manager.Extensions;

internal abstract partial class ManagerExtension
{
    static partial void AddStopping(List<ManagerExtension> all) => all.Add(new StoppingExtension());
}
