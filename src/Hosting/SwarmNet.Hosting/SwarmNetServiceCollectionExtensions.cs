using System.Diagnostics.CodeAnalysis;
using System.Runtime.Versioning;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using SwarmNet.Dns;
using SwarmNet.Gossip;
using SwarmNet.Hosting;
using SwarmNet.Raft;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>
/// Adds SwarmNet's servers to a generic host, each once and with a health check. A wrong, missing or unknown setting fails the host's start
/// with an <see cref="Options.OptionsValidationException"/>.
/// </summary>
public static class SwarmNetServiceCollectionExtensions
{
    /// <summary>
    /// Adds a member of a Raft cluster and the health check <c>raft</c>. Request handlers inject <see cref="RaftCluster{TResult}"/> and
    /// the state machine; hosted services inject <see cref="RaftClusterService{TResult}"/>.
    /// </summary>
    /// <typeparam name="TMachine">The state machine, which becomes a singleton.</typeparam>
    /// <typeparam name="TResult">What it returns for a command.</typeparam>
    /// <param name="services">The host's services.</param>
    /// <param name="section">Has the properties of <see cref="RaftClusterOptions"/>.</param>
    /// <param name="configure">Changes the options after they were read.</param>
    [SupportedOSPlatform("linux")]
    public static IServiceCollection AddRaftCluster<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TMachine, TResult>(
        this IServiceCollection services,
        IConfiguration section,
        Func<IServiceProvider, RaftClusterOptions, RaftClusterOptions>? configure = null)
        where TMachine : class, IStateMachine<TResult>
    {
        services.TryAddSingleton<TMachine>();
        AddService(services, "raft", provider => new RaftClusterService<TResult>(
            section,
            options => configure?.Invoke(provider, options) ?? options,
            provider.GetRequiredService<TMachine>(),
            Logger(provider, "SwarmNet.Raft")));
        return services.AddSingleton(provider => provider.GetRequiredService<RaftClusterService<TResult>>().Cluster
            ?? throw new InvalidOperationException(
                "The Raft member has not started yet. In a hosted service, inject RaftClusterService<TResult> and await its Started."));
    }

    /// <summary>Adds a <see cref="GossipNode"/> and the health check <c>gossip</c>.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="section">Has <c>Seeds</c>, <c>Keys</c> and the properties of <see cref="GossipOptions"/>.</param>
    /// <param name="configure">Changes the options after they were read, for example to set delegates.</param>
    public static IServiceCollection AddGossip(
        this IServiceCollection services, IConfiguration section, Func<IServiceProvider, GossipOptions, GossipOptions>? configure = null)
    {
        AddService(services, "gossip", provider => new GossipService(
            section, options => configure?.Invoke(provider, options) ?? options, Logger(provider, "SwarmNet.Gossip")));
        return services.AddSingleton(provider => provider.GetRequiredService<GossipService>().Node);
    }

    /// <summary>Adds a <see cref="DnsServer"/> and the health check <c>dns</c>.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="section">Has <c>Listen</c>, <c>Zones</c>, <c>Forwarders</c> and the properties of <see cref="DnsServerOptions"/>.</param>
    /// <param name="handler">Makes a handler that is asked before the zones and the forwarders.</param>
    public static IServiceCollection AddDnsServer(
        this IServiceCollection services, IConfiguration section, Func<IServiceProvider, IDnsHandler>? handler = null)
    {
        AddService(services, "dns", provider => new DnsService(section, handler?.Invoke(provider), Logger(provider, "SwarmNet.Dns")));
        return services.AddSingleton(provider => provider.GetRequiredService<DnsService>().Server);
    }

    private static void AddService<TService>(IServiceCollection services, string name, Func<IServiceProvider, TService> create)
        where TService : class, IHostedService, IHealthCheck
    {
        if (services.Any(service => service.ServiceType == typeof(Added) && service.ImplementationInstance!.Equals(new Added(name))))
        {
            throw new InvalidOperationException($"This host has a {name} service already; start further ones without the host.");
        }

        services.AddSingleton(new Added(name)).AddLogging().AddSingleton(create);
        services.AddHostedService(provider => provider.GetRequiredService<TService>());
        services.AddHealthChecks().Add(new HealthCheckRegistration(name, provider => provider.GetRequiredService<TService>(), null, null));
    }

    private static ILogger Logger(IServiceProvider provider, string category) =>
        provider.GetRequiredService<ILoggerFactory>().CreateLogger(category);

    private sealed record Added(string Name);
}
