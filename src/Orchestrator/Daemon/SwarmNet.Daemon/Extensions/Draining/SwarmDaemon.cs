using Microsoft.Extensions.DependencyInjection;

namespace SwarmNet.Daemon;

public static partial class SwarmDaemon
{
    static partial void AddDraining(IServiceCollection services) => services.AddHostedService<Extensions.Draining.ShutdownService>();
}
